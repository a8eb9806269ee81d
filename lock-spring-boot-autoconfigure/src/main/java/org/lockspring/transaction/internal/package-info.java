/**
 * The state of the thread's transaction, and what a fence needs from its resource.
 */
@NullMarked
package org.lockspring.transaction.internal;

import org.jspecify.annotations.NullMarked;
