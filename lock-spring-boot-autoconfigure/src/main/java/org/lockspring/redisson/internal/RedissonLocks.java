package org.lockspring.redisson.internal;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.internal.hook.NamedLockListener;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.redisson.RedissonObject;
import org.redisson.api.RedissonClient;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Adds an RLock to the listed locks of a template, and reports what that cannot protect.
 * The template needs this object as a participant, and the backends from {@link #addTo}.
 */
public final class RedissonLocks implements LeaseParticipant, NamedLockListener, AutoCloseable, AopInfrastructureBean {

	private static final String REWRITE = "Rewrite all code that uses an RLock of this name in the same version";

	/** The blocking methods of each kind of RLock. */
	private static final Pattern WAIT = Pattern
		.compile("org\\.redisson\\.Redisson\\w*Lock#(lock|tryLock)(Interruptibly|AndGetToken)?");

	private final LibraryThreads blocking = LibraryThreads.atMost(8, "lock-redisson");

	private final RedissonClient client;

	private final RedissonNames names;

	private final Reporter reporter;

	/** What the client's NameMapper has put around the first name. */
	private final AtomicReference<@Nullable String> mapping = new AtomicReference<>();

	public RedissonLocks(RedissonClient client, String namespace, String prefix, List<String> patterns,
			Reporter reporter) {
		this.client = client;
		this.names = new RedissonNames(namespace, prefix, patterns);
		this.reporter = reporter;
	}

	public LockBackends addTo(LockBackends backends) {
		LockBackend efficiency = addTo(backends.efficiency());
		return new LockBackends(efficiency, Objects.equals(backends.efficiency(), backends.correctness()) ? efficiency
				: addTo(backends.correctness()));
	}

	private @Nullable LockBackend addTo(@Nullable LockBackend store) {
		return (store != null) ? new RedissonBackend(store, this.client, this.names, this.blocking) : null;
	}

	@Override
	public void acquiring(LockRequest request) {
		String rlock = this.names.rlock(request.key());
		if (rlock == null) {
			return;
		}
		if (request.shared()) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"it is shared, and lock.redisson.names lists its key, whose RLock admits only one holder",
					"Keep Redisson's read lock in this code for as long as the name is listed");
		}
		if (request.permits() > 1) {
			this.reporter.refuse(Risk.REDISSON_PERMITS, subject(request),
					"lock.redisson.names lists its key, but does not share permits with Redisson's semaphores, so "
							+ "old instances are not counted",
					"If old instances use a semaphore for this work, keep it in this code until none is left. "
							+ "Otherwise, narrow lock.redisson.names so that it no longer matches the key");
		}
		checkMapping(rlock);
		if (isHeldByCurrentThread(rlock)) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"this thread holds the RLock of the same name, so it would wait for itself "
							+ "(lock.redisson.names)",
					REWRITE);
		}
	}

	@Override
	public void holding(String key, String name) {
		if (this.names.rlock(key) != null) {
			throw new InvalidLockDefinitionException(RedissonNames.PROPERTY,
					"it lists the key of a named lock (NamedLocks), which has no RLock and would not exclude old instances",
					"Choose a key that old instances do not lock, or wait until you have removed the name from the list");
		}
	}

	/**
	 * Once the keys have the tenant, a mapper has nothing to add that depends on the
	 * caller. This is only a warning: keys that are unique across tenants are correct,
	 * and only the call of a second tenant reveals such a mapper.
	 */
	private void checkMapping(String rlock) {
		String stored = (this.client.getLock(rlock) instanceof RedissonObject lock) ? lock.getRawName() : rlock;
		int start = stored.lastIndexOf(rlock);
		if (start < 0) {
			return;
		}
		String added = stored.substring(0, start) + "*" + stored.substring(start + rlock.length());
		String first = this.mapping.compareAndExchange(null, added);
		if (first != null && !first.equals(added)) {
			this.reporter.warn(Risk.REDISSON_TENANT, RedissonNames.PROPERTY,
					"the NameMapper of the RedissonClient depends on the caller. If a key lacks the tenant, all tenants "
							+ "share its lock. If the key has it, or the caller is reactive, the RLock may not be that of old instances",
					"Begin the keys with the tenant as the mapper writes it, and let the mapper keep a name that begins with the tenant");
		}
	}

	private boolean isHeldByCurrentThread(String rlock) {
		try {
			return this.client.getLock(rlock).isHeldByCurrentThread();
		}
		catch (RuntimeException ex) {
			// The acquisition reports the failure, or waits for Redis to return
			LogFactory.getLog(RedissonLocks.class).debug("The holder of an RLock is unknown", ex);
			return false;
		}
	}

	@Override
	public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
		// A subscriber's tenant may not reach the thread that acquires its lock
		Optional.ofNullable(this.names.rlock(request.key())).ifPresent(this::checkMapping);
		return this.names.observe(request);
	}

	@Override
	public void acquired(LockLease lease) {
		if (lease instanceof HeldLease held && this.names.rlock(lease.key()) != null) {
			Thread caller = Thread.currentThread();
			held.idle().watch(() -> checkWait(caller, held.request()));
		}
	}

	/**
	 * Return whether a holder waits for an RLock. Only the stack shows that, and not for
	 * which name, so this is only a warning.
	 */
	private boolean checkWait(Thread caller, LockRequest request) {
		boolean waits = caller.getState() != Thread.State.RUNNABLE && Stream.of(caller.getStackTrace())
			.anyMatch((frame) -> WAIT.matcher(frame.getClassName() + "#" + frame.getMethodName()).matches());
		if (waits) {
			this.reporter.warn(Risk.REDISSON_WAIT, subject(request),
					"a thread waits for an RLock while it holds this lock. If both have the same name, the thread "
							+ "waits for itself (lock.redisson.names)",
					REWRITE);
		}
		return waits;
	}

	/** A key may be user input, and each subject is remembered. */
	private static String subject(LockRequest request) {
		return request.caller().isEmpty() ? "LockTemplate" : request.caller();
	}

	@Override
	public void close() {
		this.blocking.close();
	}

}
