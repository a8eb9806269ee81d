package org.lockspring.internal.submission;

import org.jspecify.annotations.Nullable;

/**
 * The digests that stand for a submission.
 *
 * @param sent of the sender, the route and the content, as the client has sent them
 * @param arguments the {@link FourthFormatKey}; {@code null} if it is switched off, or if
 * the arguments are large or unreadable
 * @param label as {@code sent}, without a body that Spring has turned into an argument
 * @param ordinary whether {@code arguments} is enough to recognize a duplicate
 * @param forget must run if the call fails, so that its correction is not reported
 */
public record Identity(String sent, @Nullable String arguments, String label, boolean ordinary, Runnable forget) {
}
