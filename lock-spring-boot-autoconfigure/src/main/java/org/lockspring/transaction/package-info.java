/**
 * Runs a transaction under a lock, with
 * {@link org.lockspring.transaction.LockedTransactionTemplate}. A transaction claims the
 * fencing tokens of its leases, and a lock that is acquired inside a transaction is
 * released after that transaction has ended.
 */
@NullMarked
package org.lockspring.transaction;

import org.jspecify.annotations.NullMarked;
