package org.lockspring.internal.submission;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;
import org.lockspring.LockRequest;
import org.lockspring.internal.base.gate.GateRequests;

/**
 * A request with {@code @RejectDuplicates} takes a lock on what was sent, and a second on
 * its arguments. Different senders can share the second key, so the owner of that entry
 * starts with a label: {@code #1a2b3c4d orders@host}.
 */
public final class SubmissionLabels implements GateRequests {

	private static final String ARGUMENTS = ":arguments";

	/** With this, the longest owner has 254 characters. */
	private static final int LABEL_LENGTH = 8;

	private static final Pattern LABELED = Pattern.compile("#([0-9a-f]{" + LABEL_LENGTH + "}) .*");

	/** Return the name of the lock requests of a method. */
	public static String name(String caller) {
		return "submission:" + caller;
	}

	@Override
	public boolean contains(LockRequest request) {
		return request.name().startsWith(name(request.caller()));
	}

	/**
	 * Return the request for the lock on the arguments. No user sees its refusal, so its
	 * message can carry the label.
	 */
	public static LockRequest labeled(LockRequest request, String digest) {
		return request.withName(request.name() + ARGUMENTS).withBusyMessage(digest.substring(0, LABEL_LENGTH));
	}

	@Override
	public String owner(LockRequest request, String owner) {
		return (request.name().endsWith(ARGUMENTS) && contains(request)) ? "#" + request.busyMessage() + " " + owner
				: owner;
	}

	/**
	 * Return whether the holder of a lock on arguments has made the same submission. An
	 * instance of format 4 writes no label. If the store does not tell, it has not.
	 * @param ordinary the answer if a narrow column has only a digest of the owner, which
	 * releases 4 and 5 write alike
	 */
	public static boolean isSame(LockRequest request, @Nullable LockHolder holder, boolean ordinary) {
		if (holder == null || holder.since() == null) {
			return holder != null && ordinary;
		}
		Matcher label = LABELED.matcher(holder.instance());
		return !label.matches() || label.group(1).equals(request.busyMessage());
	}

}
