package org.lockspring.transaction.internal;

import org.springframework.transaction.support.TransactionSynchronization;

/**
 * A callback of the library, which writes none of the application's data after the
 * commit.
 *
 * @see TransactionCallbacks#hasApplicationCallbacks()
 */
public interface OwnCallback extends TransactionSynchronization {

}
