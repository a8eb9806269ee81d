/**
 * The beans that acquire locks. {@link org.lockspring.core.LockTemplate},
 * {@link org.lockspring.core.ReactiveLockTemplate} and
 * {@link org.lockspring.core.LockRegistry} lock a block of code, and
 * {@link org.lockspring.core.NamedLocks} holds a lock across requests.
 */
@NullMarked
package org.lockspring.core;

import org.jspecify.annotations.NullMarked;
