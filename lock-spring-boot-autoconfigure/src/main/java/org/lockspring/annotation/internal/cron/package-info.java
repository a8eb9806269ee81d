/**
 * Runs each tick of a locked cron method on one instance.
 */
@NullMarked
package org.lockspring.annotation.internal.cron;

import org.jspecify.annotations.NullMarked;
