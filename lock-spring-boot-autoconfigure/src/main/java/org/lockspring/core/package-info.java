/**
 * The beans that lock a block of code: {@link org.lockspring.core.LockTemplate},
 * {@link org.lockspring.core.ReactiveLockTemplate},
 * {@link org.lockspring.core.LockRegistry} and {@link org.lockspring.core.NamedLocks}.
 * They wait, renew, re-enter and release in the same way on every store.
 */
@NullMarked
package org.lockspring.core;

import org.jspecify.annotations.NullMarked;
