/**
 * Prevents MyBatis from returning data that it read before a lock was acquired.
 */
@NullMarked
package org.lockspring.mybatis;

import org.jspecify.annotations.NullMarked;
