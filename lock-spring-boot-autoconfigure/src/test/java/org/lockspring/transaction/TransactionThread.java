package org.lockspring.transaction;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

import org.lockspring.CurrentLock;
import org.lockspring.LockLease;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** A thread whose transactions a test drives step by step. A step may block. */
final class TransactionThread implements AutoCloseable {

	private final PlatformTransactionManager manager;

	private final ExecutorService steps;

	private final Deque<TransactionStatus> open = new ArrayDeque<>();

	private final AtomicReference<Thread> inStep = new AtomicReference<>();

	TransactionThread(String name, PlatformTransactionManager manager) {
		this.manager = manager;
		this.steps = Executors.newSingleThreadExecutor((task) -> {
			Thread thread = new Thread(task, name);
			thread.setDaemon(true);
			return thread;
		});
	}

	CompletableFuture<Void> run(Runnable step) {
		return CompletableFuture.runAsync(() -> {
			this.inStep.set(Thread.currentThread());
			try {
				step.run();
			}
			finally {
				this.inStep.set(null);
			}
		}, this.steps).orTimeout(1, TimeUnit.MINUTES);
	}

	/** Begin a transaction under leases. An open one is suspended without them. */
	CompletableFuture<Void> begin(LockLease... leases) {
		return run(() -> {
			List<CurrentLock.Scope> scopes = List.of(leases).stream().map(CurrentLock::bind).toList();
			try {
				this.open.push(this.manager
					.getTransaction(new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW)));
			}
			finally {
				scopes.forEach(CurrentLock.Scope::close);
			}
		});
	}

	CompletableFuture<Void> commit() {
		return run(() -> this.manager.commit(this.open.pop()));
	}

	CompletableFuture<Void> rollBack() {
		return run(() -> this.manager.rollback(this.open.pop()));
	}

	/** Wait until a step of this thread blocks without a timeout, and return it. */
	CompletableFuture<Void> blocked(CompletableFuture<Void> step) {
		await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(2)).until(() -> {
			Thread thread = this.inStep.get();
			return step.isDone() || (thread != null && thread.getState() == Thread.State.WAITING);
		});
		assertThat(step).as("a step that has to wait").isNotDone();
		return step;
	}

	@Override
	public void close() {
		this.steps.shutdownNow();
	}

}
