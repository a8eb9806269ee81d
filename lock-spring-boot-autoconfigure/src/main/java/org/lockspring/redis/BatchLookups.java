package org.lockspring.redis;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.internal.LibraryTimer;

/**
 * Finds out which of many locks are held. That takes one script once it is known that one
 * server has all keys, and otherwise one for each key. Unlike {@code MGET}, a script goes
 * to the master, and needs no further permission.
 */
final class BatchLookups {

	private static final Log logger = LogFactory.getLog(BatchLookups.class);

	private final LockCommands commands;

	private final HiddenShards shards;

	/** Whether the number of servers is known, or being found out. */
	private final AtomicBoolean examined;

	private volatile boolean oneServer;

	BatchLookups(LockCommands commands, HiddenShards shards, boolean clustered) {
		this.commands = commands;
		this.shards = shards;
		this.examined = new AtomicBoolean(clustered);
	}

	/** Return whether a lookup takes one round trip. */
	boolean takesOneTrip(String name) {
		if (!this.examined.get() && this.examined.compareAndSet(false, true)) {
			// That uses the application's connection, for which no lock must wait
			LibraryTimer.execute(() -> examine(name));
		}
		return this.oneServer || this.commands.isAsynchronous();
	}

	private void examine(String name) {
		try {
			this.oneServer = !this.shards.exist(name);
		}
		catch (RuntimeException ex) {
			logger.debug("It is not known yet whether one Redis has all locks", ex);
			// A server that has refused would do so again
			this.examined.set(RedisFailure.ANSWERED.isIn(ex));
		}
	}

	CompletableFuture<Set<String>> held(List<String> names) {
		if (!this.oneServer) {
			return oneByOne(names);
		}
		return together(names).exceptionallyCompose((ex) -> {
			// Such a proxy shares its scripts between its servers
			if (RedisFailure.CROSS_SLOT.isIn(ex) || RedisFailure.SCRIPT_RULES.isIn(ex)) {
				this.oneServer = false;
				return oneByOne(names);
			}
			return CompletableFuture.failedFuture(ex);
		});
	}

	private CompletableFuture<Set<String>> together(List<String> names) {
		return this.commands.run(LockScript.EXIST, names.size(), names.toArray(String[]::new))
			.thenApply((found) -> IntStream.range(0, names.size())
				.filter((i) -> (Long) found.get(i) > 0)
				.mapToObj(names::get)
				.collect(Collectors.toSet()));
	}

	private CompletableFuture<Set<String>> oneByOne(List<String> names) {
		List<CompletableFuture<Set<String>>> answers = names.stream().map((name) -> together(List.of(name))).toList();
		return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
			.thenApply((all) -> answers.stream().flatMap((held) -> held.join().stream()).collect(Collectors.toSet()));
	}

}
