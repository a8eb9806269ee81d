/**
 * Probes the stores, and sums up their health.
 */
@NullMarked
package org.lockspring.assumption.internal;

import org.jspecify.annotations.NullMarked;
