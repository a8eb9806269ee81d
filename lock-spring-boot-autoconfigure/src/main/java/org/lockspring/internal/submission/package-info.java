/**
 * Decides whether two web requests are the same submission.
 */
@NullMarked
package org.lockspring.internal.submission;

import org.jspecify.annotations.NullMarked;
