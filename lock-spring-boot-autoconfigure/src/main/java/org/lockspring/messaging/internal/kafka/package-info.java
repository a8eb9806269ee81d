/**
 * Guards Kafka listeners.
 */
@NullMarked
package org.lockspring.messaging.internal.kafka;

import org.jspecify.annotations.NullMarked;
