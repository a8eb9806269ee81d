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
		return this.commands.run(script, 3, name, name + ":readers", name + ":writers", this.attempt.owner(),
				Long.toString(Math.max(1, ttl.toMillis())), channel);
	}

	@Override
	public @Nullable FencingToken fencingToken() {
		return null;
	}

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		return ordinary().renewed(run(ReaderScript.RENEW, ttl, ""));
	}

	@Override
	public CompletionStage<Ownership> release() {
		String channel = this.channels.toPublish(this.attempt.name());
		RedisScript<Long> script = this.attempt.shared() ? ReaderScript.RELEASE : ReaderScript.CANCEL;
		return ordinary()
			.ownership(this.commands.stopped().send(() -> run(script, Duration.ZERO, channel)).thenApply((answer) -> {
				this.channels.published(answer, channel);
				return answer;
			}), "could not be released");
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
