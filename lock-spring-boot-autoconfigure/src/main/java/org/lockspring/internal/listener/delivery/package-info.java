/**
 * What the outcome of a lock means for the delivery of a message, whatever its broker.
 */
@NullMarked
package org.lockspring.internal.listener.delivery;

import org.jspecify.annotations.NullMarked;
