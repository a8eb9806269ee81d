package org.lockspring.sql.internal;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.Timeouts;
import org.lockspring.sql.internal.Blockage.State;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;

/**
 * The resources whose last claim has timed out. The guards of an application share the
 * bean, from which the endpoint and the health read. A {@code database} is any object by
 * which a guard tells its tables apart.
 */
public final class BlockedLocks implements AutoCloseable, AopInfrastructureBean {

	private static final int CAPACITY = 10_000;

	private static final int MAX_NAMED = 10;

	/** A liveness or readiness probe ends after a second by default. */
	private static final Duration PATIENCE = Duration.ofMillis(250);

	private final Map<Key, Blockage> blocked = new ConcurrentHashMap<>();

	private final Set<Key> suspected = ConcurrentHashMap.newKeySet();

	/** One thread, so that the checks never need more than one connection. */
	private final LibraryThreads checks = LibraryThreads.atMost(1, "lock-blocked-keys");

	private final AtomicReference<@Nullable CompletableFuture<Boolean>> round = new AtomicReference<>();

	/** Return the bean, or else an instance that nobody else reads. */
	public static BlockedLocks in(BeanFactory beanFactory) {
		return beanFactory.getBeanProvider(BlockedLocks.class).getIfAvailable(BlockedLocks::new);
	}

	/** Name the resources of which one is meant. */
	public static String describeAny(List<String> resources, UnaryOperator<String> name) {
		return resources.stream()
			.limit(MAX_NAMED)
			.map(name)
			.collect(Collectors.joining(" or ", "",
					(resources.size() > MAX_NAMED) ? " or one of " + (resources.size() - MAX_NAMED) + " more" : ""));
	}

	/** Note that at least one of some resources is blocked, and warn if that is news. */
	public void add(Object database, List<? extends Blockage> blockages, String remedy) {
		this.blocked.values().removeIf(Blockage::isForgotten);
		boolean news = false;
		for (Blockage blockage : blockages) {
			Key key = new Key(database, blockage.resource());
			Blockage known = this.blocked.get(key);
			if (known != null) {
				known.seen();
			}
			else if (this.blocked.size() < CAPACITY) {
				news |= this.blocked.putIfAbsent(key, blockage) == null;
			}
		}
		if (news) {
			String names = describeAny(blockages.stream().map(Blockage::resource).toList(), LockRequest::describe);
			blockages.get(0)
				.logger()
				.warn("Lock %s is blocked by an open transaction, and its callers fail until that ends. %s"
					.formatted(names, remedy));
		}
	}

	/**
	 * Add a blockage if its check confirms it, for a timeout that an outage would explain
	 * as well. Does not block.
	 */
	public void suspect(Object database, Blockage blockage, Supplier<String> remedy) {
		Key key = new Key(database, blockage.resource());
		if (this.suspected.size() < CAPACITY && this.suspected.add(key)) {
			this.checks.execute(() -> {
				try {
					if (check(blockage) == State.BLOCKED) {
						add(database, List.of(blockage), remedy.get());
					}
				}
				finally {
					this.suspected.remove(key);
				}
			});
		}
	}

	public boolean isEmpty() {
		return this.blocked.isEmpty();
	}

	public @Nullable Blockage find(Object database, String resource) {
		return this.blocked.get(new Key(database, resource));
	}

	/** Note that a claim has succeeded. Does not block. */
	public void claimed(Object database, String resource) {
		Blockage ended = isEmpty() ? null : this.blocked.remove(new Key(database, resource));
		if (ended != null) {
			this.checks.execute(() -> logEnd(ended));
		}
	}

	private static void logEnd(Blockage ended) {
		ended.logger().info("Lock %s is no longer blocked".formatted(LockRequest.describe(ended.resource())));
	}

	/**
	 * Return the blockages, the oldest first. Their callers may have given up, so this
	 * asks the databases first, but does not wait for a slow one.
	 */
	public List<Blockage> list() {
		this.blocked.values().removeIf(Blockage::isForgotten);
		if (!isEmpty()) {
			var unused = Timeouts.await(checkAll(), PATIENCE);
		}
		return this.blocked.values().stream().sorted(Comparator.comparing(Blockage::since)).toList();
	}

	/** Begin a round of checks, or join the one that is running. */
	private CompletableFuture<Boolean> checkAll() {
		CompletableFuture<Boolean> next = new CompletableFuture<>();
		CompletableFuture<Boolean> running = this.round.compareAndExchange(null, next);
		if (running == null) {
			this.checks.execute(() -> {
				try {
					this.blocked.forEach(this::update);
				}
				finally {
					this.round.set(null);
					next.complete(true);
				}
			});
		}
		return Objects.requireNonNullElse(running, next);
	}

	private void update(Key key, Blockage blockage) {
		State state = this.checks.isClosed() ? State.UNKNOWN : check(blockage);
		if (state == State.BLOCKED) {
			blockage.seen();
		}
		else if (state == State.FREE && this.blocked.remove(key, blockage)) {
			logEnd(blockage);
		}
	}

	private static State check(Blockage blockage) {
		try {
			return blockage.check();
		}
		catch (RuntimeException ex) {
			blockage.logger().debug("The database does not tell whether a lock is blocked", ex);
			return State.UNKNOWN;
		}
	}

	@Override
	public void close() {
		this.checks.abort();
	}

	private record Key(Object database, String resource) {
	}

}
