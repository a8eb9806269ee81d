/**
 * Clears MyBatis' session cache when a lock is acquired.
 */
@NullMarked
package org.lockspring.mybatis.internal;

import org.jspecify.annotations.NullMarked;
