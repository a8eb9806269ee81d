/**
 * Keeps locks from losing the records of Spring Kafka's listeners.
 */
@NullMarked
package org.lockspring.internal.listener.kafka;

import org.jspecify.annotations.NullMarked;
