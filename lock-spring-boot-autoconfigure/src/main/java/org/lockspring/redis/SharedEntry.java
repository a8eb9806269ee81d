package org.lockspring.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

import org.springframework.data.redis.core.script.RedisScript;

/** The entry of a reader, or the reservation of a writer, on one Redis. */
record SharedEntry(LockCommands commands, ReleaseChannels channels, LockAttempt attempt) implements LockEntry {

	<T> CompletableFuture<T> run(RedisScript<T> script, Duration ttl, String channel) {
		String name = this.attempt.name();
		return this.commands.run(script, 3, name, readers(), name + ":writers", this.attempt.owner(), millis(ttl),
				channel);
	}

	private String readers() {
		return this.attempt.name() + ":readers";
	}

	private static String millis(Duration ttl) {
		return Long.toString(Math.max(1, ttl.toMillis()));
	}

	@Override
	public @Nullable FencingToken fencingToken() {
		return null;
	}

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		return ordinary().renewed(this.commands
			.runUnlessMigrating(ReaderScript.RENEW, 2, this.attempt.name(), readers(), this.attempt.owner(),
					millis(ttl))
			.exceptionallyCompose(
					(ex) -> RedisFailure.MIGRATING.isIn(ex) ? renewKeyByKey(ttl) : CompletableFuture.failedFuture(ex)));
	}

	/**
	 * Renew while the entry and the set are on two nodes. The set comes first, because
	 * other readers derive the end of the entry from it. It also comes last: a new group
	 * deletes the set, so a reader that is still in it has prolonged its own group's
	 * entry.
	 */
	private CompletableFuture<Long> renewKeyByKey(Duration ttl) {
		return renewIfHeld(1, ReaderScript.RENEW_IN_SET, readers(), ttl)
			.thenCompose((found) -> renewIfHeld(1, (found > 0) ? ReaderScript.RENEW_ENTRY : ReaderScript.EXPLAIN_LOSS,
					this.attempt.name(), ttl))
			.thenCompose((found) -> renewIfHeld(found, ReaderScript.RENEW_IN_SET, readers(), ttl));
	}

	private CompletableFuture<Long> renewIfHeld(long found, RedisScript<Long> script, String key, Duration ttl) {
		return (found > 0) ? this.commands.run(script, 1, key, this.attempt.owner(), millis(ttl))
				: CompletableFuture.completedFuture(found);
	}

	@Override
	public CompletionStage<Ownership> release() {
		String channel = this.channels.toPublish(this.attempt.name());
		return ordinary().ownership(this.commands.stopped().send(() -> remove(channel)).thenApply((answer) -> {
			this.channels.published(answer, channel);
			return answer;
		}), "could not be released");
	}

	private CompletableFuture<Long> remove(String channel) {
		return this.attempt.shared() ? this.commands.run(ReaderScript.RELEASE, 2, this.attempt.name(), readers(),
				this.attempt.owner(), "", channel) : run(ReaderScript.CANCEL, Duration.ZERO, channel);
	}

	/** The scripts of both kinds of entry have the same results. */
	private RedisEntry ordinary() {
		return new RedisEntry(this.commands, this.channels, this.attempt, null);
	}

	@Override
	public boolean isTransferable() {
		return true;
	}

}
