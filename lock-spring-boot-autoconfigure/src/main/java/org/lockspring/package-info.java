/**
 * The types that all locks share: the request, the mode, the lease and the exceptions. To
 * take a lock, start with {@link org.lockspring.annotation.DistributedLock} or
 * {@link org.lockspring.core.LockTemplate}.
 */
@NullMarked
package org.lockspring;

import org.jspecify.annotations.NullMarked;
