/**
 * Guards RabbitMQ listeners.
 */
@NullMarked
package org.lockspring.messaging.internal.rabbit;

import org.jspecify.annotations.NullMarked;
