package org.lockspring.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

/**
 * The entry of an attempt on one Redis.
 */
record RedisEntry(LockCommands commands, ReleaseChannels channels, LockAttempt attempt,
		@Nullable FencingToken fencingToken) implements LockEntry {

	String name() {
		return this.attempt.name();
	}

	String value() {
		return this.attempt.owner()
				+ ((this.fencingToken != null) ? ":" + (this.fencingToken.value() + tokens() - 1) : "");
	}

	@Override
	public int tokens() {
		return this.attempt.tokens();
	}

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		return renewed(extend(ttl));
	}

	/** Return the answer of {@link LockScript#RENEW}. */
	CompletableFuture<Long> extend(Duration ttl) {
		return this.commands.run(LockScript.RENEW, 1, name(), value(), Long.toString(ttl.toMillis()));
	}

	CompletableFuture<Ownership> renewed(CompletableFuture<Long> answer) {
		return ownership(answer, "could not be extended");
	}

	@Override
	public CompletionStage<Ownership> release() {
		return ownership(delete(), "could not be released");
	}

	/**
	 * Delete the entry, whatever its token is.
	 * @return the answer of {@link LockScript#RELEASE}
	 */
	CompletableFuture<Long> delete() {
		String channel = this.channels.toPublish(name());
		return this.commands.stopped()
			.send(() -> this.commands.run(LockScript.RELEASE, 1, name(), this.attempt.owner(), channel))
			.thenApply((answer) -> {
				this.channels.published(answer, channel);
				return answer;
			});
	}

	CompletableFuture<Ownership> ownership(CompletableFuture<Long> answer, String failure) {
		return answer.handle((found, ex) -> {
			if (ex != null) {
				throw RedisFailure.translate(ex, this.attempt, failure, this.channels.address());
			}
			return (found > 0) ? Ownership.HELD : (found == 0) ? Ownership.EXPIRED : Ownership.TAKEN;
		});
	}

	@Override
	public boolean isTransferable() {
		return true;
	}

}
