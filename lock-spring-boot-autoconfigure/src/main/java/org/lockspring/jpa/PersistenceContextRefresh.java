package org.lockspring.jpa;

import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.hibernate.ConnectionAcquisitionMode;
import org.hibernate.event.spi.EventSource;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.ManagedLease;
import org.lockspring.internal.base.gate.GateRequests;
import org.lockspring.internal.base.report.Reporter;
import org.lockspring.internal.base.work.EarlyRefresh;
import org.lockspring.internal.base.work.PendingAdvice;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.core.Ordered;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes JPA read fresh data under a lock. As long as it lives, a persistence context
 * returns the same object for the same row. By default ({@code spring.jpa.open-in-view}),
 * it lives for a whole web request, including the time before the lock was acquired.
 * Concurrent requests would then overwrite each other's changes, whatever the mode.
 * <p>
 * When a lock has been acquired, the entities and loaded collections of the current
 * persistence context are compared with the database, with one query for each type and
 * one for each collection. What is unchanged there is not touched. What is stale is
 * refreshed, unless that could lose a change of the caller: then the lock is refused. An
 * entity that cannot be compared stays as it is. If its version has changed, the lock is
 * refused. If it has no version, a {@code CORRECTNESS} lock logs one warning per type,
 * and reports an update of the entity as a mistake. Under the lock, the persistence
 * context does not read from the second-level cache.
 * <p>
 * Outside a transaction, the persistence context returns its connection to the pool
 * before the caller waits for a lock, and when it has read the entities again. Otherwise,
 * waiting callers could hold all connections, and leave none for the holder of the lock,
 * or for the statements of this library.
 * <p>
 * This class supports Hibernate 6.6 to 7.4. It does not refresh an extended or suspended
 * persistence context, which is not bound to the thread.
 *
 * @since 0.1.0
 */
public final class PersistenceContextRefresh implements LeaseParticipant, TransactionExecutionListener,
		EarlyRefresh.Participant, Ordered, BeanFactoryAware, AopInfrastructureBean {

	private static final List<GateRequests> GATES = GateRequests.load();

	private static final Log logger = LogFactory.getLog(PersistenceContextRefresh.class);

	/** The entities that a caller had changed when it acquired a lock. */
	private final Map<LockLease, List<Object>> changedBefore = Collections.synchronizedMap(new WeakHashMap<>());

	/** A session keeps its listener alive, which refers to the session. */
	private final Map<EventSource, Reference<UnverifiedEntities>> unverified = Collections
		.synchronizedMap(new WeakHashMap<>());

	private final CacheBypass cache = new CacheBypass();

	private final EntityOrigins origins = new EntityOrigins();

	private final boolean refresh;

	private final Reporter reporter = new Reporter();

	/** Create a participant for all persistence contexts of the application. */
	public PersistenceContextRefresh() {
		this(true);
	}

	/**
	 * Create a participant for all persistence contexts of the application.
	 * @param refresh whether to compare and refresh entities. In either case, connections
	 * are returned and the second-level cache is bypassed
	 */
	public PersistenceContextRefresh(boolean refresh) {
		this.refresh = refresh;
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.reporter.join(beanFactory);
	}

	@Override
	public int getOrder() {
		// After the claim, which waits until older holders have written everything
		return Ordered.LOWEST_PRECEDENCE;
	}

	@Override
	public void acquiring(LockRequest request) {
		if (this.refresh) {
			sessions().forEach(this.origins::remember);
		}
		returnConnections();
	}

	/** Return idle connections to the pool, and tell whether the thread has none left. */
	static boolean returnConnections() {
		List<EventSource> sessions = sessions();
		sessions.forEach(PersistenceContextRefresh::returnConnection);
		return sessions.stream()
			.noneMatch((session) -> session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected());
	}

	/**
	 * Return the connection to the pool, unless a transaction uses it. The persistence
	 * context takes another one when it needs it.
	 */
	private static void returnConnection(EventSource session) {
		LogicalConnectionImplementor connection = session.getJdbcCoordinator().getLogicalConnection();
		if (connection.getConnectionHandlingMode().getAcquisitionMode() == ConnectionAcquisitionMode.AS_NEEDED
				&& connection.isPhysicallyConnected() && !session.isTransactionInProgress()
				&& !connection.getResourceRegistry().hasRegisteredResources()) {
			connection.manualDisconnect();
		}
	}

	@Override
	public boolean keepsData() {
		return this.refresh && sessions().stream()
			.anyMatch((session) -> session.getPersistenceContextInternal().getNumberOfManagedEntities() > 0);
	}

	/**
	 * {@inheritDoc}
	 * @throws org.springframework.dao.OptimisticLockingFailureException if stale state
	 * cannot be refreshed without losing a change of the caller
	 */
	@Override
	public void acquired(ManagedLease lease) {
		locked(lease);
		List<Object> changed = sessions().stream()
			.filter((session) -> !session.isTransactionInProgress())
			.flatMap((session) -> entities(session, lease).changed().stream())
			.toList();
		if (!changed.isEmpty()) {
			this.changedBefore.put(lease, changed);
		}
	}

	/**
	 * {@inheritDoc}
	 * @throws org.springframework.dao.OptimisticLockingFailureException as
	 * {@link #acquired}
	 */
	@Override
	public void locked(LockLease lease) {
		try {
			sessions().forEach((session) -> enter(session, lease));
			watchCallbacks(lease);
		}
		catch (RuntimeException ex) {
			sessions().forEach((session) -> this.cache.end(session, lease));
			throw ex;
		}
	}

	private void enter(EventSource session, LockLease lease) {
		this.cache.begin(session, lease);
		if (this.refresh && this.origins.mayDiffer(session)) {
			PendingAdvice.postpone(session, () -> enter(session, lease));
		}
		else if (this.refresh && EarlyRefresh.of(lease).filter(EarlyRefresh::isCurrent).isEmpty()) {
			List<ManagedEntity> doubted = entities(session, lease).refresh();
			if (lease.mode() == LockMode.CORRECTNESS) {
				doubted.forEach((managed) -> watch(session).add(managed, lease));
			}
		}
		returnConnection(session);
	}

	@Override
	public void entering(ManagedLease lease) {
		locked(lease);
	}

	@Override
	public void reentering(ManagedLease lease) {
		sessions().forEach((session) -> this.cache.begin(session, lease));
	}

	@Override
	public void leaving(LockLease lease) {
		watched().forEach((entities) -> entities.leaving(lease));
		if (CurrentLock.leases(lease.key()).stream().noneMatch((held) -> held.name().equals(lease.name()))) {
			sessions().forEach((session) -> this.cache.end(session, lease));
		}
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * The persistence context may have begun after the lock was acquired.
	 */
	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
		if (beginFailure == null) {
			for (LockLease lease : CurrentLock.leases()) {
				sessions().forEach((session) -> this.cache.begin(session, lease));
				watchCallbacks(lease);
			}
		}
	}

	/** The flush of the commit would hide the report in an exception of the provider. */
	@Override
	public void beforeCommit(TransactionExecution transaction) {
		if (!transaction.isReadOnly()) {
			watched().filter(UnverifiedEntities::isInTransaction).forEach(UnverifiedEntities::flushStart);
		}
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * Without a transaction, the changes of the critical section may still be in the
	 * persistence context only.
	 */
	@Override
	public boolean keep(ManagedLease lease, Runnable release) {
		Set<Object> changed = Collections.newSetFromMap(new IdentityHashMap<>());
		changed.addAll(Objects.requireNonNullElse(this.changedBefore.remove(lease), List.of()));
		try {
			sessions().stream()
				.filter((session) -> !session.isTransactionInProgress())
				.forEach((session) -> entities(session, lease).reportUnwritten(changed));
		}
		catch (RuntimeException ex) {
			// The lock must be released in any case
			logger.debug("The persistence context cannot be checked", ex);
		}
		return false;
	}

	private void watchCallbacks(LockLease lease) {
		ChangesAfterCommit.watch(lease, () -> sessions().stream().map((session) -> entities(session, lease)).toList(),
				this.reporter);
	}

	private ManagedEntities entities(EventSource session, LockLease lease) {
		// A method behind a gate does not expect its entities to be protected
		boolean gate = lease instanceof ManagedLease managed
				&& GATES.stream().anyMatch((requests) -> requests.contains(managed.request()));
		return new ManagedEntities(session, new EntityReports(lease.key(), lease.mode(), gate ? null : this.reporter));
	}

	private UnverifiedEntities watch(EventSource session) {
		return Objects.requireNonNull(this.unverified.computeIfAbsent(session, (absent) -> {
			UnverifiedEntities entities = new UnverifiedEntities(session, this.reporter);
			session.getEventListenerManager().addListener(entities);
			return new WeakReference<>(entities);
		}).get());
	}

	private Stream<UnverifiedEntities> watched() {
		return this.unverified.isEmpty() ? Stream.empty()
				: sessions().stream().map(this.unverified::get).filter(Objects::nonNull).map(Reference::get);
	}

	private static List<EventSource> sessions() {
		List<EventSource> sessions = new ArrayList<>();
		for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
			try {
				if (resource instanceof EntityManagerHolder holder
						&& holder.getEntityManager().getDelegate() instanceof EventSource session) {
					sessions.add(session);
				}
			}
			catch (IllegalStateException ex) {
				// The holder has only a stateless session, which remembers no entities
			}
		}
		return sessions;
	}

}
