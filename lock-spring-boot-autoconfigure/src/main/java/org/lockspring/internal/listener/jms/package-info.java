/**
 * Keeps locks from losing or repeating the messages of Spring's JMS listeners.
 */
@NullMarked
package org.lockspring.internal.listener.jms;

import org.jspecify.annotations.NullMarked;
