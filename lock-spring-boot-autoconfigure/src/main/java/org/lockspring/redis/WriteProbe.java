package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import org.lockspring.internal.base.thread.Timeouts;

/**
 * Finds out whether locks can work on a connection of Lettuce, by deleting a key that
 * does not exist. Unlike {@code PING}, that fails on a replica, and reaches a chosen node
 * of a Cluster. It needs no further permission, and no free memory.
 *
 * @param keys each goes to another server
 */
record WriteProbe(List<String> keys) {

	private static final String SUFFIX = ":probe-" + UUID.randomUUID();

	/** Return a probe for the server of a lock. */
	static WriteProbe of(String name) {
		return new WriteProbe(List.of(name + SUFFIX));
	}

	/** Return a probe for all servers that keep locks of the same namespace. */
	WriteProbe ofAllMasters(StatefulConnection<?, ?> connection) {
		if (!(connection instanceof StatefulRedisClusterConnection<?, ?> cluster)) {
			return this;
		}
		String prefix = this.keys.get(0).split("[{]", 2)[0];
		return new WriteProbe(cluster.getPartitions()
			.stream()
			.filter((node) -> !node.getSlots().isEmpty())
			.map((node) -> IntStream.iterate(0, (i) -> i + 1)
				.mapToObj((i) -> prefix + "{" + i + "}" + SUFFIX)
				.filter((key) -> node.hasSlot(SlotHash.getSlot(key)))
				.findFirst()
				.orElseThrow())
			.toList());
	}

	/**
	 * Send the probe, and wait for its result.
	 * @param timeout zero for none, as in Lettuce
	 */
	Result run(StatefulConnection<?, ?> connection, Duration timeout) {
		List<CompletableFuture<Long>> sent = this.keys.stream().map((key) -> delete(connection, key)).toList();
		try {
			Timeouts.join(CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new)),
					timeout.isZero() ? Duration.ofMillis(Long.MAX_VALUE) : timeout);
			return Result.ACCEPTED;
		}
		catch (RuntimeException ex) {
			// Lettuce does not resend a cancelled command
			sent.forEach((command) -> command.cancel(false));
			return RedisFailure.READ_ONLY.isIn(ex) ? Result.REPLICA : Result.FAILED;
		}
	}

	/** A command brings its codec, so that of the connection does not matter. */
	@SuppressWarnings("unchecked")
	private static CompletableFuture<Long> delete(StatefulConnection<?, ?> connection, String key) {
		AsyncCommand<String, String, Long> command = new AsyncCommand<>(new Command<>(CommandType.DEL,
				new IntegerOutput<>(StringCodec.UTF8), new CommandArgs<>(StringCodec.UTF8).addKey(key)));
		try {
			((StatefulConnection<String, String>) connection).dispatch(command);
		}
		catch (RuntimeException ex) {
			command.completeExceptionally(ex);
		}
		return command;
	}

	enum Result {

		ACCEPTED, REPLICA, FAILED

	}

}
