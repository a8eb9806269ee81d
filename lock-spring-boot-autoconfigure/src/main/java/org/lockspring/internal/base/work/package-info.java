/**
 * What a caller tells the stores and the guards about the work under its lock.
 */
@NullMarked
package org.lockspring.internal.base.work;

import org.jspecify.annotations.NullMarked;
