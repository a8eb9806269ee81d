/**
 * Keeps a message whose listener finds its lock busy, for any broker.
 */
@NullMarked
package org.lockspring.messaging.internal;

import org.jspecify.annotations.NullMarked;
