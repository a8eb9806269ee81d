package org.lockspring.bank;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockRetryPredicate;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.bank.Call.Step;
import org.lockspring.core.LockTemplate;
import org.lockspring.transaction.LockedTransactionTemplate;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.retry.annotation.Backoff;
import org.springframework.scheduling.annotation.Async;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * One method for each {@link Entry}. An aspect chooses the tenant around each public one.
 */
class Counter {

	@Autowired
	private Ledger ledger;

	@Autowired
	private LockTemplate locks;

	@Autowired
	private TransactionTemplate transaction;

	@Autowired
	private PlatformTransactionManager manager;

	@Autowired
	private Thief thief;

	public void read(Call call) {
		Step step = call.steps().get(0);
		this.ledger.balance(step.from());
		this.ledger.balance(step.to());
	}

	@PreAuthorize("hasRole('TELLER')")
	@Transactional
	@DistributedLock(key = "{#call.fromKey(), #call.toKey()}", mode = LockMode.CORRECTNESS)
	public void annotated(Call call, Runnable inner) {
		transfer(call);
		inner.run();
	}

	@DistributedLock(key = "#call.fromKey()", mode = LockMode.CORRECTNESS)
	@DistributedLock(key = "#call.toKey()", mode = LockMode.CORRECTNESS)
	public void withoutTransaction(Call call, Runnable inner) {
		Runnable write = prepareTransfer(call);
		this.transaction.executeWithoutResult((status) -> write.run());
		inner.run();
	}

	public void template(Call call, Runnable inner) {
		this.locks.executeAll(requests(call), (lease) -> this.transaction.execute((status) -> {
			transfer(call);
			inner.run();
			return true;
		}));
	}

	public void lockedTemplate(Call call, Runnable inner) {
		new LockedTransactionTemplate(this.locks, this.manager).executeAll(requests(call), (status) -> {
			transfer(call);
			inner.run();
			return true;
		});
	}

	private static List<LockRequest> requests(Call call) {
		return Stream.of(call.fromKey(), call.toKey())
			.map((key) -> LockRequest.of(key).withMode(LockMode.CORRECTNESS))
			.toList();
	}

	@Transactional
	@DistributedLock(key = "invoice:#{#call.booking()}", mode = LockMode.CORRECTNESS, once = "forever")
	public void onceForever(Call call, Runnable inner) {
		inner.run();
		book(call, 0);
	}

	@DistributedLock(key = "interest:#{#call.booking()}", mode = LockMode.CORRECTNESS, once = "@daily")
	public void onceDaily(Call call, Runnable inner) {
		inner.run();
		book(call, 0);
	}

	@Transactional
	public void transaction(Call call, Runnable inner) {
		inner.run();
	}

	@Transactional
	public void transactionAfterRead(Call call, Runnable inner) {
		read(call);
		inner.run();
	}

	@Transactional
	public void listener(Call call, Runnable inner) {
		TransactionTemplate own = new TransactionTemplate(this.manager);
		own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		afterCommit(() -> own.executeWithoutResult((status) -> inner.run()));
	}

	@Transactional
	public void busyListener(Call call, Runnable inner) {
		inner.run();
		afterCommit(() -> this.locks.execute(LockRequest.of(call.tenant().busyKey()).withWaitTime(Duration.ZERO),
				(lease) -> true));
	}

	private static void afterCommit(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				callback.run();
			}

		});
	}

	/** Spring Boot 3 enables Spring Retry instead, and ignores the first annotation. */
	@Retryable(predicate = LockRetryPredicate.class, delay = 1)
	@org.springframework.retry.annotation.Retryable(maxAttempts = 4, backoff = @Backoff(1),
			exceptionExpression = "new org.lockspring.RetryableLockFailures().test(#root)")
	public void retry(Call call, Runnable inner) {
		inner.run();
	}

	@Async
	CompletableFuture<Boolean> async(Runnable task) {
		task.run();
		return CompletableFuture.completedFuture(true);
	}

	private void transfer(Call call) {
		prepareTransfer(call).run();
	}

	/** Read the balances, and return the write that depends on them. */
	private Runnable prepareTransfer(Call call) {
		Step step = call.steps().get(0);
		long from = this.ledger.balance(step.from());
		long to = this.ledger.balance(step.to());
		if (step.robbed()) {
			this.thief.rob(call, this.ledger);
		}
		return () -> {
			long amount = 1 + call.id() % 97;
			this.ledger.setBalance(step.from(), from - amount);
			this.ledger.setBalance(step.to(), to + amount);
			book(call, amount);
		};
	}

	private void book(Call call, long amount) {
		Step step = call.steps().get(0);
		this.ledger.book(call.booking(), step.from(), step.to(), amount);
	}

	/** It has no tenant, so that Spring Security is its first advice. */
	static class Vault {

		@PreAuthorize("hasRole('DIRECTOR')")
		@DistributedLock(key = "vault", minHold = "5m", waitTime = "0s")
		public void open() {
		}

	}

}
