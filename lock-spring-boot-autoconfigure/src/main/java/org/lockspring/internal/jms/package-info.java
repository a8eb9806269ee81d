/**
 * Keeps locks from losing or repeating the messages of Spring's JMS listeners.
 */
@NullMarked
package org.lockspring.internal.jms;

import org.jspecify.annotations.NullMarked;
