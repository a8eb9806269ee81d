/**
 * Implements {@code @RejectDuplicates}: decides whether two web requests are the same
 * submission, and lets only one of them in.
 */
@NullMarked
package org.lockspring.internal.submission;

import org.jspecify.annotations.NullMarked;
