package org.lockspring.memory;

import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.internal.DueRuns;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.hook.LeaderKeys;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.internal.ManagedLease;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;

/**
 * Lets a test make the locks of a {@link MemoryLockBackend} busy, lost or unavailable.
 * The library reacts as it does with a real store. Each fault is in force when its method
 * returns. Thread-safe, but a fault affects all tests that share the backend.
 * <p>
 * A Spring Boot test with {@code @AutoConfigureLocks} can inject this class. Without
 * Spring, use {@link #createTemplate()}.
 *
 * @since 0.1.0
 */
public final class LockFaults implements LeaseParticipant, BeanFactoryAware, AopInfrastructureBean {

	/** In the format of the library's owners, so that exceptions can name the holder. */
	private static final String RIVAL = "LockFaults since 1970-01-01T00:00:00Z rival";

	private final MemoryLockBackend backend;

	private final LockSettings settings;

	/** Weak, because a participant is not told about every release. */
	private final Set<ManagedLease> leases = Collections.newSetFromMap(new WeakHashMap<>());

	/** The keys whose next holder loses its lock. */
	private final Set<String> pendingLosses = new HashSet<>();

	private volatile boolean duplicates;

	private volatile Supplier<@Nullable DueRuns> runs = () -> null;

	/**
	 * Create an instance without faults.
	 * @param backend the store of the locks
	 * @param settings the settings of the template, which contain the namespace
	 */
	public LockFaults(MemoryLockBackend backend, LockSettings settings) {
		this.backend = backend;
		this.settings = settings;
	}

	/**
	 * Create a template whose locks suffer these faults, for a test without Spring.
	 * @return a template for both modes, which fences no transactions
	 */
	public LockTemplate createTemplate() {
		return new LockTemplate(new LockBackends(this.backend, this.backend), this.settings, List.of(this));
	}

	/**
	 * Let another instance hold a lock until {@link #reset()}. Of a lock with several
	 * permits, it holds the first one. The others have the keys {@code key#2},
	 * {@code key#3}, and so on.
	 * @param key the key of the lock, with its expressions evaluated
	 * @throws IllegalStateException if the application holds the lock, or still keeps the
	 * lock for its {@code minHold}
	 */
	public void makeBusy(String key) {
		LockRequest request = LockRequest.of(key);
		if (occupy(request.key()) instanceof Acquisition.Busy) {
			throw new IllegalStateException(("Lock %s cannot be made busy: the application holds it, or keeps it for "
					+ "its minHold. Call lose or reset first")
				.formatted(request.description()));
		}
	}

	/**
	 * Take a lock away from its current holders. If there are none, the next caller loses
	 * it right after the acquisition, and its code runs with an invalid lease. Later
	 * callers are not affected, so a retry succeeds. A named lock ends as if it had
	 * expired.
	 * @param key the key of the lock, with its expressions evaluated
	 */
	public void lose(String key) {
		String checked = LockRequest.of(key).key();
		HeldLocks stored = new HeldLocks(new LockBackends(this.backend, null), this.settings);
		HeldLocks.HeldLock named = stored.find(checked).filter((lock) -> lock.holder().name() != null).orElse(null);
		if (named != null && stored.release(checked, named.owner())) {
			return;
		}
		List<ManagedLease> holders;
		synchronized (this.leases) {
			holders = this.leases.stream().filter((lease) -> lease.key().equals(checked) && lease.isValid()).toList();
			if (holders.isEmpty()) {
				this.pendingLosses.add(checked);
			}
		}
		holders.forEach(LockFaults::revoke);
	}

	/**
	 * Let each call of a {@code @RejectDuplicates} method be a duplicate, until
	 * {@link #reset()}.
	 */
	public void makeDuplicates() {
		this.duplicates = true;
	}

	/**
	 * Let the store fail every acquisition until {@link #reset()}, as in a transient
	 * outage. Current holders keep their locks.
	 */
	public void makeUnavailable() {
		this.backend.setAvailable(false);
	}

	/**
	 * Let the next call of a method with {@code once} do its work, even if that is done,
	 * or if {@code fromNextTick} would make a new job wait. This <b>deletes all recorded
	 * runs of the key</b>, in the caller's transaction if it has one. After the next
	 * successful run, further calls are duplicates as usual.
	 * @param key the key of the lock, with its expressions evaluated
	 * @throws IllegalStateException if no application context records runs
	 * @throws org.lockspring.LockUnavailableException if the database cannot delete them
	 */
	public void makeDue(String key) {
		LockRequest request = LockRequest.of(key);
		DueRuns recorded = this.runs.get();
		if (recorded == null) {
			throw new IllegalStateException(("Lock %s cannot be made due: nothing records the runs of 'once'. Put "
					+ "@AutoConfigureLocks on a Spring Boot test, and inject LockFaults")
				.formatted(request.description()));
		}
		recorded.makeDue(request.key());
	}

	/**
	 * End all faults, and remove all locks except those of leaders, which outlive a test.
	 * {@code @AutoConfigureLocks} calls this method after each test.
	 */
	public void reset() {
		Set<String> leaders;
		synchronized (this.leases) {
			this.pendingLosses.clear();
			this.leases.removeIf((lease) -> !LeaderKeys.contains(lease.key()) || !lease.isValid());
			leaders = this.leases.stream().map(ManagedLease::name).collect(Collectors.toSet());
		}
		this.duplicates = false;
		Optional.ofNullable(this.runs.get()).ifPresent(DueRuns::reset);
		this.backend.resetExcept(leaders);
		this.backend.setAvailable(true);
	}

	/** Called by Spring, not by tests. */
	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.runs = beanFactory.getBeanProvider(DueRuns.class)::getIfUnique;
	}

	/** Called by the library, not by tests. */
	@Override
	public void acquiring(LockRequest request) {
		if (this.duplicates && SubmissionRequests.contains(request)) {
			// If it is busy already, the call is a duplicate anyway
			var unused = occupy(request.key());
		}
	}

	/** Called by the library, not by tests. */
	@Override
	public void acquired(LockLease acquired) {
		ManagedLease lease = ManagedLease.of(acquired);
		if (lease.isSent()) {
			return;
		}
		boolean lost;
		synchronized (this.leases) {
			this.leases.add(lease);
			lost = this.pendingLosses.remove(lease.key());
		}
		if (lost) {
			revoke(lease);
		}
	}

	private Acquisition occupy(String key) {
		String name = new StoredNames(this.settings.namespace()).of(key);
		return this.backend.store(new LockAttempt(name, RIVAL, LockMode.EFFICIENCY, Duration.ofDays(365), key), "");
	}

	private static void revoke(ManagedLease lease) {
		lease.lose(new IllegalStateException("a test has called LockFaults.lose"));
	}

}
