/**
 * Presents a busy lock to the exception handlers of a web application.
 */
@NullMarked
package org.lockspring.internal.http;

import org.jspecify.annotations.NullMarked;
