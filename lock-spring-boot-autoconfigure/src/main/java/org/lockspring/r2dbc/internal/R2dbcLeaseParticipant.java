package org.lockspring.r2dbc.internal;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.r2dbc.spi.R2dbcException;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.internal.hook.ReactiveParticipant;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.transaction.internal.OldSnapshots;
import org.lockspring.transaction.internal.TransactionReports;
import org.lockspring.transaction.internal.fence.TransactionFence;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;

/**
 * Keeps a lock that is acquired inside a reactive transaction until that transaction
 * ends. The next holder could otherwise read the old data. If the transaction belongs to
 * a {@link org.lockspring.r2dbc.FencedR2dbcTransactionManager}, it also claims the
 * fencing token.
 */
public final class R2dbcLeaseParticipant implements ReactiveParticipant, AopInfrastructureBean {

	private final boolean claimOnAcquire;

	private final boolean jdbcGuard;

	private final Reporter reporter;

	/**
	 * Create a participant.
	 * @param claimOnAcquire whether a lease claims on another connection if the
	 * transaction cannot write
	 * @param jdbcGuard whether the application also has a JDBC guard, which may use the
	 * same table
	 */
	public R2dbcLeaseParticipant(boolean claimOnAcquire, boolean jdbcGuard, Reporter reporter) {
		this.reporter = reporter;
		this.claimOnAcquire = claimOnAcquire;
		this.jdbcGuard = jdbcGuard;
	}

	@Override
	public Mono<Transaction> currentTransaction() {
		return TransactionContextManager.currentContext()
			.onErrorComplete(NoTransactionException.class)
			.map(Joined::new);
	}

	private final class Joined implements Transaction {

		private final TransactionContext context;

		private final TransactionSynchronizationManager chain;

		/** One transaction for each database, innermost first. */
		private final List<FencedTransaction> fenced;

		private final @Nullable TransactionEnd end;

		Joined(TransactionContext context) {
			this.context = context;
			this.chain = new TransactionSynchronizationManager(context);
			this.fenced = FencedTransaction.all(this.chain).stream().filter(FencedTransaction::isCurrent).toList();
			this.end = this.fenced.isEmpty() ? synchronization(context) : this.fenced.get(this.fenced.size() - 1).end();
		}

		/** Return the end of a transaction that another kind of manager has begun. */
		private static @Nullable TransactionEnd synchronization(TransactionContext context) {
			Set<TransactionSynchronization> callbacks = context.getSynchronizations();
			if (callbacks == null || !context.isActualTransactionActive()) {
				return null;
			}
			TransactionEnd end = callbacks.stream()
				.filter(TransactionEnd.class::isInstance)
				.map(TransactionEnd.class::cast)
				.findFirst()
				.orElseGet(TransactionEnd::new);
			callbacks.add(end);
			return end;
		}

		@Override
		public <T> T shared(Class<T> type, Supplier<T> factory) {
			synchronized (this.context) {
				return type.cast(this.context.getResources().computeIfAbsent(type, (absent) -> factory.get()));
			}
		}

		@Override
		public void enter(ManagedLease lease, Consumer<List<? extends FencingGuard>> admission) {
			// A call that the transaction does not wait for may outlive it
			List<FencedTransaction> open = this.fenced.stream().filter(FencedTransaction::isOpen).toList();
			// Another guard of the same table would wait for a claim in the transaction,
			// so it claims first or not at all
			if (!lease.isSent() || FencedTransaction.all(this.chain)
				.stream()
				.noneMatch((each) -> each.isOpen() && each.claims().holds(lease))) {
				admission.accept(open.stream().map(FencedTransaction::guard).toList());
			}
			if (lease.mode() == LockMode.CORRECTNESS) {
				open.forEach((transaction) -> claim(lease, transaction));
			}
			else {
				String name = this.chain.getCurrentTransactionName();
				for (FencedTransaction transaction : open) {
					transaction.claims().reliesOn(lease);
					transaction.snapshot()
						.ifPresent((snapshot) -> snapshot.enter(lease,
								(newer, action) -> reportOldSnapshot(name, newer, action)));
				}
			}
		}

		private Mono<Void> reportOldSnapshot(@Nullable String transaction, LockLease lease, String action) {
			Reporter reports = R2dbcLeaseParticipant.this.reporter;
			Report report = TransactionReports.oldSnapshot(lease, action)
				.named(TransactionReports.origin(lease), transaction);
			// Logging must not block the event loop of the driver
			return !reports.wants(report) ? Mono.empty()
					: Mono.<Void>fromRunnable(() -> reports.report(report)).subscribeOn(Schedulers.boundedElastic());
		}

		private void claim(ManagedLease lease, FencedTransaction transaction) {
			transaction.claims()
				.onCommitBesideSnapshot(lease, () -> R2dbcLeaseParticipant.this.reporter
					.report(TransactionReports.innerCommit(lease, Report.namesOf(TransactionReports.origin(lease)))));
			try {
				transaction.claims()
					.enter(lease, R2dbcLeaseParticipant.this.claimOnAcquire, R2dbcLeaseParticipant.this.jdbcGuard)
					.block();
			}
			catch (StaleFencingTokenException ex) {
				throw TransactionFence.explain(lease, ex);
			}
			catch (ReactiveConflictException ex) {
				lease.acquisition().conflicted();
				OldSnapshots.report(R2dbcLeaseParticipant.this.reporter, this.chain.getCurrentTransactionName(),
						lease.request(), ex);
				throw ex;
			}
			catch (R2dbcException ex) {
				throw new LockUnavailableException(
						("Lock %s could not be claimed in the open transaction: %s. Another holder's transaction "
								+ "may still be open. Retry the whole "
								+ "transaction, or acquire the lock before it begins")
							.formatted(LockRequest.describe(lease.key()), ex.getMessage()),
						ex, true);
			}
		}

		@Override
		public boolean keep(Mono<Void> release) {
			return this.end != null && this.end.add(release);
		}

		@Override
		public Mono<Void> resumed() {
			return Flux.fromIterable(this.fenced)
				.filter(FencedTransaction::isOpen)
				.concatMap(FencedTransaction::resumed)
				.then();
		}

	}

}
