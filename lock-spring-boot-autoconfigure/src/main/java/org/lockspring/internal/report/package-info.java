/**
 * The reporter of mistakes and unmet assumptions.
 */
@NullMarked
package org.lockspring.internal.report;

import org.jspecify.annotations.NullMarked;
