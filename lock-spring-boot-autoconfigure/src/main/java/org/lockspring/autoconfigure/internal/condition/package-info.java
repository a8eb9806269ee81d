/**
 * The conditions of the auto-configurations.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.condition;

import org.jspecify.annotations.NullMarked;
