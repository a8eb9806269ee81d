/**
 * Places the lock and its transaction among the application's advice.
 */
@NullMarked
package org.lockspring.internal.aop.order;

import org.jspecify.annotations.NullMarked;
