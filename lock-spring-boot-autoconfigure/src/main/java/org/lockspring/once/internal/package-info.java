/**
 * The periods of jobs, and what other features know of a run.
 */
@NullMarked
package org.lockspring.once.internal;

import org.jspecify.annotations.NullMarked;
