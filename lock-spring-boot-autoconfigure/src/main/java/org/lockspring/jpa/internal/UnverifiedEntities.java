package org.lockspring.jpa.internal;

import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

import org.hibernate.FlushMode;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.event.spi.EventSource;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.sql.internal.Snapshots;
import org.lockspring.transaction.internal.TransactionReports;

/**
 * The entities of one session that have no version, and that a lock could not refresh or
 * has left unwritten. An update of one is reported before it is written.
 */
final class UnverifiedEntities implements SessionEventListener {

	private final IdentityHashMap<Object, Watch> watches = new IdentityHashMap<>();

	/** The changes that a lock has left behind, which only the same lock may write. */
	private final IdentityHashMap<Object, Unwritten> unwritten = new IdentityHashMap<>();

	private final EventSource session;

	private final Reporter reporter;

	private volatile Thread user = Thread.currentThread();

	UnverifiedEntities(EventSource session, Reporter reporter) {
		this.session = session;
		this.reporter = reporter;
	}

	/** Watch an entity until it is written or read again. */
	void add(ManagedEntity managed, LockLease lease) {
		String name = managed.entry().getEntityName();
		add(managed, lease, null,
				(held) -> Optional.of(TransactionReports.of(Risk.UNVERIFIED_ENTITY, true, held,
						("it updates a %s that was read before the lock and not refreshed, so it can overwrite the "
								+ "change of another caller")
							.formatted(name),
						"The entity is not refreshed because %s. Load it only under the lock, or add @Version"
							.formatted(managed.doubts().get(0)))));
	}

	/**
	 * The same for an entity from an old snapshot. That is every entity of the caller, so
	 * only the changes of the locked code count.
	 */
	void addFromSnapshot(ManagedEntity managed, LockLease lease, Snapshots snapshots) {
		Watch present = this.watches.get(managed.entity());
		if (present != null && present.changedUnderLock()) {
			return;
		}
		String action = "changes an entity " + managed.entry().getEntityName() + " from that time";
		add(managed, lease, copy(managed), (held) -> snapshots.findNewer(List.of(lease))
			.map((newer) -> TransactionReports.oldSnapshot(held, action)));
	}

	void addUnwritten(ManagedEntity managed, LockLease lease, String remedy) {
		this.user = Thread.currentThread();
		String name = managed.entry().getEntityName();
		this.unwritten
			.put(managed.entity(), new Unwritten(managed, managed.entry().getLoadedState(), lease.key(), new Report(
					Risk.UNWRITTEN_ENTITY, true, name,
					"it was changed under a lock, and would be written after the release, so it can overwrite the work of the next holder",
					remedy)
				.named(Report.namesOf(name, TransactionReports.origin(lease)))
				.underLock(lease.key())));
	}

	private static @Nullable Object @Nullable [] copy(ManagedEntity managed) {
		try {
			return managed.state().copy();
		}
		catch (RuntimeException ex) {
			return null; // a getter fails, so every change counts
		}
	}

	private void add(ManagedEntity managed, LockLease lease, @Nullable Object @Nullable [] before,
			Function<LockLease, Optional<Report>> report) {
		this.user = Thread.currentThread();
		EntityEntry entry = managed.entry();
		this.watches.put(managed.entity(), new Watch(lease, entry, entry.getLoadedState(), before, report, false));
	}

	/** Note the changes of a critical section, whose transaction may flush them later. */
	void leaving(LockLease lease) {
		// The transaction keeps this lock, which has compared the entities again
		if (isInTransaction()) {
			this.unwritten.values().removeIf((change) -> change.key().equals(lease.key()));
		}
		this.watches.replaceAll((entity, watch) -> (watch.lease().key().equals(lease.key()) && isChanged(entity, watch))
				? new Watch(lease, watch.entry(), watch.snapshot(), watch.before(), watch.report(), true) : watch);
	}

	boolean isInTransactionOfThisThread() {
		return Thread.currentThread().equals(this.user) && isInTransaction();
	}

	private boolean isInTransaction() {
		return this.session.isTransactionInProgress();
	}

	@Override
	public void partialFlushStart() {
		if (isInTransaction()) {
			committing();
		}
	}

	/** A read-only transaction does not flush, but another one may merge its entities. */
	void committing() {
		if (this.session.getHibernateFlushMode() != FlushMode.MANUAL) {
			checkUnwritten();
		}
		checkUnverified();
	}

	@Override
	public void flushStart() {
		checkUnwritten();
		checkUnverified();
	}

	private void checkUnwritten() {
		this.unwritten.values()
			.removeIf((change) -> isReplaced(change.managed().entity(), change.managed().entry(), change.snapshot()));
		for (Unwritten change : this.unwritten.values()) {
			if (!CurrentLock.isHeld(change.key()) && change.managed().isPending()) {
				this.reporter.report(change.report());
			}
		}
	}

	private void checkUnverified() {
		this.watches.entrySet()
			.removeIf((each) -> isReplaced(each.getKey(), each.getValue().entry(), each.getValue().snapshot()));
		this.watches.forEach((entity, watch) -> {
			LockLease lease = CurrentLock.leases(watch.lease().key())
				.stream()
				.findFirst()
				.orElse(watch.changedUnderLock() ? watch.lease() : null);
			if (lease != null && isChanged(entity, watch)) {
				watch.report().apply(lease).ifPresent(this.reporter::report);
			}
		});
	}

	/** A flush or a refresh gives the entity a new snapshot. */
	@SuppressWarnings("ReferenceEquality")
	private boolean isReplaced(Object entity, EntityEntry entry, Object @Nullable [] snapshot) {
		return this.session.getPersistenceContextInternal().getEntry(entity) != entry
				|| entry.getLoadedState() != snapshot;
	}

	private boolean isChanged(Object entity, Watch watch) {
		try {
			EntityState state = new EntityState(this.session, entity, watch.entry());
			// The open transaction has written the row, so no one else can have
			return state.isChanged() && !state.hasWrittenRow()
					&& (watch.before() == null || state.differsFrom(watch.before()));
		}
		catch (RuntimeException ex) {
			return false; // a getter fails, and so will the flush
		}
	}

	@SuppressWarnings("ArrayRecordComponent") // only its identity counts
	private record Watch(LockLease lease, EntityEntry entry, Object @Nullable [] snapshot,
			@Nullable Object @Nullable [] before, Function<LockLease, Optional<Report>> report,
			boolean changedUnderLock) {

	}

	@SuppressWarnings("ArrayRecordComponent") // only its identity counts
	private record Unwritten(ManagedEntity managed, Object @Nullable [] snapshot, String key, Report report) {
	}

}
