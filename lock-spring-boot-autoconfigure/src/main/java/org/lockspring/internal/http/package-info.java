/**
 * What the exception handlers of a web application get if a lock is busy.
 */
@NullMarked
package org.lockspring.internal.http;

import org.jspecify.annotations.NullMarked;
