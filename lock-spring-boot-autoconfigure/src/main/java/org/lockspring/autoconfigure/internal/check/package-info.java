/**
 * Startup checks of the whole application and its properties.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.check;

import org.jspecify.annotations.NullMarked;
