package org.lockspring.redis;

import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;

/**
 * Creates an entry with {@code SET NX PX}, and with the option {@code GET} learns the
 * holder in the same command. Redis before 7 refuses that option. A server that ignored
 * it would seem to grant every busy lock, so it is trusted only once it has returned a
 * holder: until then, it follows a plain {@code SET} that was refused.
 */
final class EntrySetter {

	private static final Outcome CREATED = new Outcome(true, null);

	private static final Outcome UNDECIDED = new Outcome(false, null);

	private final LockCommands commands;

	private volatile Support support = Support.UNKNOWN;

	EntrySetter(LockCommands commands) {
		this.commands = commands;
	}

	/**
	 * Try to create the entry of an attempt.
	 * @param reads whether the holder is of use
	 */
	CompletableFuture<Outcome> set(LockAttempt attempt, boolean reads) {
		Support known = reads ? this.support : Support.ABSENT;
		if (known == Support.SEEN) {
			return setAndRead(attempt, true);
		}
		return this.commands.setIfAbsent(attempt.name(), attempt.owner(), attempt.ttl().toMillis())
			.thenCompose((created) -> (created || known == Support.ABSENT)
					? CompletableFuture.completedFuture(created ? CREATED : UNDECIDED) : setAndRead(attempt, false));
	}

	private CompletableFuture<Outcome> setAndRead(LockAttempt attempt, boolean trusted) {
		return this.commands.setIfAbsentAndGet(attempt.name(), attempt.owner(), attempt.ttl().toMillis())
			.thenApply((held) -> held.map((value) -> found(attempt, value)).orElse(trusted ? CREATED : UNDECIDED))
			.exceptionallyCompose((ex) -> {
				if (!RedisFailure.INVALID.isIn(ex) && !(ex.getCause() instanceof UnsupportedOperationException)) {
					return CompletableFuture.failedFuture(ex);
				}
				// Another server may have taken over
				this.support = trusted ? Support.UNKNOWN : Support.ABSENT;
				return CompletableFuture.completedFuture(UNDECIDED);
			});
	}

	private Outcome found(LockAttempt attempt, String value) {
		// The reply of a server that ignores the option
		if (value.equals("OK")) {
			return UNDECIDED;
		}
		this.support = Support.SEEN;
		// The client may have repeated a command that had succeeded
		return value.equals(attempt.owner()) ? UNDECIDED : new Outcome(false, EntryReader.ownerIn(value));
	}

	/**
	 * The result of the command. If it has neither created the entry nor found another
	 * owner, a script has to decide.
	 */
	record Outcome(boolean created, @Nullable String otherOwner) {
	}

	private enum Support {

		UNKNOWN, SEEN, ABSENT

	}

}
