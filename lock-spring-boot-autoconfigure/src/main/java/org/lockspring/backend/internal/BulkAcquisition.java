package org.lockspring.backend.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;

/**
 * One call of {@link BulkRequests#acquireAll} for a client that blocks. It sends the
 * attempts in groups, and singly those that a group leaves unanswered.
 * <p>
 * After an outage, the remaining attempts get the same answer without a request.
 * Otherwise, each of them would wait for its own timeout.
 */
public final class BulkAcquisition {

	private final Function<List<LockAttempt>, Map<String, Acquisition>> together;

	private final Function<LockAttempt, Acquisition> alone;

	private @Nullable CompletionStage<Acquisition> outage;

	/**
	 * Create an instance. Both functions throw if they may have acquired a lock.
	 * @param together asks for ordinary locks with one token each, and returns the
	 * answers by name. It may leave out locks that it has not acquired
	 * @param alone asks for any lock
	 */
	public BulkAcquisition(Function<List<LockAttempt>, Map<String, Acquisition>> together,
			Function<LockAttempt, Acquisition> alone) {
		this.together = together;
		this.alone = alone;
	}

	/** Split a list into parts of at most a size. */
	public static <T> List<List<T>> groups(List<T> all, int size) {
		List<List<T>> groups = new ArrayList<>();
		for (int start = 0; start < all.size(); start += size) {
			groups.add(all.subList(start, Math.min(all.size(), start + size)));
		}
		return groups;
	}

	/** Return the start of the message if the request for a group fails. */
	public static String failure(List<LockAttempt> group) {
		return "Lock " + group.get(0).description() + " and " + (group.size() - 1) + " more could not be acquired";
	}

	/** Send the attempts. Never throws, because the caller must learn of every grant. */
	public List<CompletionStage<Acquisition>> send(List<LockAttempt> attempts, int groupSize) {
		List<CompletionStage<Acquisition>> answers = new ArrayList<>(attempts.size());
		for (List<LockAttempt> group : groups(attempts, groupSize)) {
			Map<String, CompletionStage<Acquisition>> answered = sendTogether(
					group.stream().filter((attempt) -> !attempt.shared() && attempt.tokens() == 1).toList());
			for (LockAttempt attempt : group) {
				CompletionStage<Acquisition> answer = answered.get(attempt.name());
				answers.add((answer != null) ? answer : sendAlone(attempt));
			}
		}
		return answers;
	}

	private Map<String, CompletionStage<Acquisition>> sendTogether(List<LockAttempt> group) {
		Map<String, CompletionStage<Acquisition>> answers = new HashMap<>();
		try {
			if (this.outage == null && group.size() > 1) {
				this.together.apply(group).forEach((name, answer) -> answers.put(name, note(answer)));
			}
		}
		catch (RuntimeException | Error ex) {
			this.outage = CompletableFuture.failedFuture(ex);
		}
		return answers;
	}

	private CompletionStage<Acquisition> sendAlone(LockAttempt attempt) {
		try {
			return (this.outage != null) ? this.outage : note(this.alone.apply(attempt));
		}
		catch (RuntimeException | Error ex) {
			this.outage = CompletableFuture.failedFuture(ex);
			return this.outage;
		}
	}

	private CompletionStage<Acquisition> note(Acquisition answer) {
		CompletionStage<Acquisition> stage = CompletableFuture.completedFuture(answer);
		if (answer instanceof Acquisition.Refused refused && refused.reason().isRetryable()) {
			this.outage = stage;
		}
		return stage;
	}

}
