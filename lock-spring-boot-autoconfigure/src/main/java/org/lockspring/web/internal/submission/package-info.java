/**
 * Rejects duplicate submissions.
 */
@NullMarked
package org.lockspring.web.internal.submission;

import org.jspecify.annotations.NullMarked;
