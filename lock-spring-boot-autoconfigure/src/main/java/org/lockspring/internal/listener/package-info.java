/**
 * Keeps locks from losing or repeating the messages of listeners.
 */
@NullMarked
package org.lockspring.internal.listener;

import org.jspecify.annotations.NullMarked;
