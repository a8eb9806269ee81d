package org.lockspring.web.internal.submission;

import org.jspecify.annotations.Nullable;

/**
 * The digests that stand for a submission.
 *
 * @param sent of the sender, the route and the content, as the client has sent them
 * @param arguments with the arguments in place of a bound body; {@code null} without one,
 * or if the arguments are large or unreadable
 * @param forget must run if the call fails, so that its correction is not reported
 */
record Identity(String sent, @Nullable String arguments, Runnable forget) {
}
