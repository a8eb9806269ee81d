/**
 * What {@code @AutoConfigureLocks} adds to a test.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.test;

import org.jspecify.annotations.NullMarked;
