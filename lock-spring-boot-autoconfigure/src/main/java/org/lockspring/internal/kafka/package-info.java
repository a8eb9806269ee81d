/**
 * Keeps locks from losing the records of Spring Kafka's listeners.
 */
@NullMarked
package org.lockspring.internal.kafka;

import org.jspecify.annotations.NullMarked;
