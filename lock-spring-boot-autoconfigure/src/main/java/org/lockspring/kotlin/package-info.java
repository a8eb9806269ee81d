/**
 * Extension functions for Kotlin.
 */
@NullMarked
package org.lockspring.kotlin;

import org.jspecify.annotations.NullMarked;
