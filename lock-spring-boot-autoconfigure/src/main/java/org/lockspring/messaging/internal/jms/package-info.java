/**
 * Guards JMS listeners.
 */
@NullMarked
package org.lockspring.messaging.internal.jms;

import org.jspecify.annotations.NullMarked;
