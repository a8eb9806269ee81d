/**
 * Turns lock failures into responses, and adds tokens to requests.
 */
@NullMarked
package org.lockspring.web.internal;

import org.jspecify.annotations.NullMarked;
