package org.lockspring.jpa.internal;

import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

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
 * The entities of one session that a lock could not refresh, and that have no version. An
 * update of one is reported before it is written.
 */
final class UnverifiedEntities implements SessionEventListener {

	private final IdentityHashMap<Object, Watch> watches = new IdentityHashMap<>();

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
			flushStart();
		}
	}

	@Override
	public void flushStart() {
		this.watches.entrySet().removeIf((each) -> isReplaced(each.getKey(), each.getValue()));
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
	private boolean isReplaced(Object entity, Watch watch) {
		return this.session.getPersistenceContextInternal().getEntry(entity) != watch.entry()
				|| watch.entry().getLoadedState() != watch.snapshot();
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

}
