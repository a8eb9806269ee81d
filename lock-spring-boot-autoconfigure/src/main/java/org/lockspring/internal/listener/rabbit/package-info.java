/**
 * Keeps locks from losing or repeating the messages of Spring AMQP's listeners.
 */
@NullMarked
package org.lockspring.internal.listener.rabbit;

import org.jspecify.annotations.NullMarked;
