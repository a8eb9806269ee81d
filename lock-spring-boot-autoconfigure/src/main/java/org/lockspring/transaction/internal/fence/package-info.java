/**
 * Claims the tokens of each transaction, and keeps its locks until it ends.
 */
@NullMarked
package org.lockspring.transaction.internal.fence;

import org.jspecify.annotations.NullMarked;
