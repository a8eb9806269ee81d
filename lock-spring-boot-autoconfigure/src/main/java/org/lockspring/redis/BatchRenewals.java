package org.lockspring.redis;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.LockEntry.Renewal;
import org.springframework.data.redis.RedisSystemException;
import org.springframework.data.redis.connection.ClusterSlotHashUtil;

/**
 * Renews many entries with one script. A sharding proxy refuses such a script, or sends
 * it to the server of its first key, which lacks the other entries. An entry is therefore
 * lost only if a request for that entry alone says so.
 */
final class BatchRenewals {

	/** A script blocks Redis, so it must not renew too many entries. */
	private static final int BATCH_SIZE = 100;

	private final LockCommands commands;

	/** In a Cluster, a script may use only keys of the same slot. */
	private final boolean clustered;

	/** Whether a batch has shown that a proxy hides several servers. */
	private volatile boolean sharded;

	BatchRenewals(LockCommands commands, boolean clustered) {
		this.commands = commands;
		this.clustered = clustered;
	}

	int batchSize() {
		return this.sharded ? 1 : BATCH_SIZE;
	}

	List<CompletionStage<Ownership>> renew(List<Renewal> renewals) {
		Map<Renewal, CompletionStage<Ownership>> answers = new HashMap<>();
		renewals.stream()
			.collect(Collectors
				.groupingBy((renewal) -> this.clustered ? ClusterSlotHashUtil.calculateSlot(entry(renewal).name()) : 0))
			.values()
			.forEach((batch) -> renew(batch, answers));
		return renewals.stream().map(answers::get).toList();
	}

	private void renew(List<Renewal> batch, Map<Renewal, CompletionStage<Ownership>> answers) {
		Stream<String> keys = batch.stream().map((renewal) -> entry(renewal).name());
		Stream<String> args = batch.stream()
			.flatMap((renewal) -> Stream.of(entry(renewal).value(), Long.toString(renewal.ttl().toMillis())));
		var sent = this.commands.runUnlessMigrating(LockScript.RENEW_ALL, batch.size(),
				Stream.concat(keys, args).toArray(String[]::new));
		for (int i = 0; i < batch.size(); i++) {
			int index = i;
			Renewal renewal = batch.get(i);
			CompletableFuture<Long> found = sent.thenApply((answer) -> number(renewal, answer.get(index)));
			answers.put(renewal, entry(renewal).renewed((batch.size() > 1) ? confirm(renewal, found) : found));
		}
	}

	private CompletableFuture<Long> confirm(Renewal renewal, CompletableFuture<Long> inBatch) {
		return inBatch.<CompletionStage<Long>>handle((found, ex) -> {
			boolean misrouted = (ex == null) ? found <= 0
					: RedisFailure.CROSS_SLOT.isIn(ex) || RedisFailure.SCRIPT_RULES.isIn(ex);
			// Any other error may concern only the server of the first key
			if (!misrouted && (ex == null || !RedisFailure.ANSWERED.isIn(ex))) {
				return inBatch;
			}
			return entry(renewal).extend(renewal.ttl()).thenApply((alone) -> {
				if (misrouted && alone > 0) {
					this.sharded = true;
				}
				return alone;
			});
		}).thenCompose(Function.identity());
	}

	/**
	 * Return one answer of the script, which continues after an error and returns its
	 * text in place of a number.
	 */
	private Long number(Renewal renewal, @Nullable Object answer) {
		if (answer instanceof Long number) {
			return number;
		}
		String error = (answer instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8)
				: String.valueOf(answer);
		RedisSystemException failure = new RedisSystemException(error, null);
		this.commands.failed(entry(renewal).name(), failure);
		throw failure;
	}

	private static RedisEntry entry(Renewal renewal) {
		return (RedisEntry) renewal.entry();
	}

}
