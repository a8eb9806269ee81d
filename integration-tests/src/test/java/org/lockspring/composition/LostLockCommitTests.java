package org.lockspring.composition;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.RetryableLockFailures;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockShutdown;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.leader.LeaderElection;
import org.lockspring.leader.LeadershipGrantedEvent;
import org.lockspring.leader.LeadershipRevokedEvent;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Transactions under an EFFICIENCY lock that is known to be lost. */
@Tag("extended")
@UsesServer("h2")
class LostLockCommitTests {

	private static final String KEY = "job";

	private static final LockRequest REQUEST = LockRequest.of(KEY);

	@SuppressWarnings("UnnecessaryLambda") // shorter than a method reference
	private static final Runnable NOTHING = () -> {
	};

	private final ApplicationContextRunner application = Wallets.withDefaults(Jobs.class);

	@Test
	void holderThatOutlivesItsTtlDoesNotOverwriteItsSuccessor() {
		run((shop) -> {
			LockRequest stalling = REQUEST.withTtl(Duration.ofMillis(200)).withMaxHold(Duration.ofMillis(10));
			assertLost(() -> shop.locks.executeWithoutResult(stalling, (lease) -> shop.deposit(1, () -> {
				await().until(() -> !lease.isValid());
				CompletableFuture
					.runAsync(() -> shop.locks.executeWithoutResult(REQUEST.withWaitTime(Duration.ofMinutes(1)),
							(next) -> shop.deposit(10, NOTHING)))
					.join();
			})));
			assertThat(shop.balance()).isEqualTo(110);
		});
	}

	@Test
	void noEntryPointCommits() {
		run((shop) -> {
			assertLost(() -> shop.jobs.inTransaction(() -> shop.wallets.add(1, shop::lose)));
			assertLost(() -> shop.locks.executeWithoutResult(REQUEST, (lease) -> {
				shop.lose();
				shop.jobs.once(() -> shop.wallets.add(1));
			}));
			assertLost(() -> shop.locks.executeWithoutResult(REQUEST, (lease) -> {
				shop.lose();
				shop.deposit(1, NOTHING);
			}));
			shop.locks.executeWithoutResult(REQUEST, (lease) -> {
				shop.lose();
				assertThat(inTask(() -> shop.deposit(1, NOTHING))).isInstanceOf(LockLostException.class);
			});
			assertThat(shop.balance()).isEqualTo(100);

			shop.jobs.once(() -> shop.wallets.add(1));
			assertThat(shop.balance()).isEqualTo(101);
		});
	}

	@Test
	@SuppressWarnings("LockNotBeforeTry") // nothing runs under the lock
	void transactionThatKeepsTheLockDoesNotCommit() {
		run((shop) -> {
			assertLost(() -> shop.deposit(1, () -> {
				shop.jobs.inTransaction(NOTHING);
				shop.lose();
			}));
			assertLost(() -> shop.deposit(1, () -> {
				Lock lock = shop.registry.obtain(KEY);
				lock.lock();
				lock.unlock();
				shop.lose();
			}));
			TransactionTemplate inner = new TransactionTemplate(shop.manager);
			inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			shop.transaction.executeWithoutResult((outer) -> {
				shop.jobs.inTransaction(NOTHING);
				assertLost(() -> inner
					.executeWithoutResult((status) -> shop.jobs.inTransaction(() -> shop.wallets.add(1, shop::lose))));
				outer.setRollbackOnly();
			});
			assertThat(shop.balance()).isEqualTo(100);
		});
	}

	@Test
	void earlierCommitLeavesTheOutcomeUnknown() {
		run((shop) -> {
			Runnable twice = () -> {
				shop.deposit(1, NOTHING);
				shop.deposit(10, shop::lose);
			};
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> shop.locks.executeWithoutResult(REQUEST, (lease) -> twice.run()));
			try (LockLease lease = shop.locks.acquire(REQUEST)) {
				assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(twice::run);
			}
			assertThat(shop.balance()).isEqualTo(102);
		});
	}

	@Test
	void earlierCommitLeavesOtherRefusalsRetryable() {
		run((shop) -> {
			Consumer<LockLease> work = (lease) -> {
				shop.deposit(1, NOTHING);
				throw new LockNotAcquiredException("Another lock is busy");
			};
			assertThat(catchThrowable(() -> shop.locks.executeWithoutResult(REQUEST, work)))
				.matches(new RetryableLockFailures());
			try (LockLease lease = shop.locks.acquireDetached(REQUEST)) {
				assertThat(catchThrowable(() -> CurrentLock.with(lease, () -> {
					work.accept(lease);
					return null;
				}))).matches(new RetryableLockFailures());
			}
		});
	}

	@Test
	void acquiredLeaseChecksOnlyTheTransactionsThatBeganWhileItWasValid() {
		run((shop) -> {
			try (LockLease lease = shop.locks.acquire(REQUEST)) {
				assertLost(() -> shop.deposit(10, shop::lose));
				shop.deposit(1, NOTHING);
			}
			Lock lock = shop.registry.obtain(KEY);
			lock.lock();
			assertLost(() -> shop.deposit(10, shop::lose));
			shop.deposit(1, lock::unlock);
			assertThat(shop.balance()).isEqualTo(102);
		});
	}

	@Test
	void formerLeaderCommitsOnlyInTheListenerThatLearnsOfTheEnd() {
		run((shop) -> {
			CompletableFuture<Void> granted = new CompletableFuture<>();
			CompletableFuture<Void> revoked = new CompletableFuture<>();
			LeaderElection election = new LeaderElection(REQUEST, shop.locks, (event) -> {
				if (event instanceof LeadershipGrantedEvent) {
					granted.complete(null);
				}
				else if (event instanceof LeadershipRevokedEvent && !revoked.isDone()) {
					shop.deposit(1, NOTHING);
					revoked.complete(null);
				}
			});
			election.start();
			try {
				// A leadership that ends before it is announced has neither event
				assertThat(granted).succeedsWithin(Duration.ofMinutes(1));
				List<Throwable> ofTasks = new CopyOnWriteArrayList<>();
				assertLost(() -> election.execute((lease) -> {
					shop.lose();
					ofTasks.add(inTask(() -> shop.deposit(10, NOTHING)));
					shop.deposit(10, NOTHING);
					return null;
				}));
				assertThat(ofTasks).singleElement().isInstanceOf(LockLostException.class);
				assertThat(revoked).succeedsWithin(Duration.ofMinutes(1));
				assertThat(shop.balance()).isEqualTo(101);
			}
			finally {
				election.stop();
			}
		});
	}

	@Test
	void transactionsThatDoNotRelyOnTheLockCommit() {
		run((shop) -> {
			for (LockRequest request : List.of(REQUEST.withAutoRenew(false), SubmissionRequests.of("Forms#send"))) {
				shop.locks.executeWithoutResult(request, (lease) -> shop.deposit(1, shop::lose));
			}
			shop.locks.executeWithoutResult(REQUEST, (lease) -> shop.deposit(1, lease::close));
			shop.locks.executeWithoutResult(REQUEST, (lease) -> {
				shop.lose();
				assertThat(shop.wallets.reading(shop::balance)).isEqualTo(103);
			});
		});
	}

	@Test
	void applicationThatRunsWithoutItsStoreCommits() {
		this.application.withPropertyValues("lock.efficiency.on-unavailable=run").run((context) -> {
			Shop shop = new Shop(context);
			shop.jobs.inTransaction(() -> shop.wallets.add(1, shop::lose));
			assertThat(shop.balance()).isEqualTo(101);
		});
	}

	@Test
	void leaseThatTheShutdownHasEndedCommitsWhileItsEntryLasts() {
		run((shop) -> {
			shop.locks.executeWithoutResult(REQUEST, (lease) -> shop.deposit(1, shop::shutDown));
			assertThat(shop.balance()).isEqualTo(101);
		});
		run((shop) -> {
			assertLost(() -> shop.locks.executeWithoutResult(REQUEST.withTtl(Duration.ofMillis(500)),
					(lease) -> shop.deposit(1, () -> {
						shop.shutDown();
						await().until(() -> !shop.locks.isLocked(KEY));
					})));
			assertThat(shop.balance()).isEqualTo(100);
		});
	}

	private void run(Consumer<Shop> test) {
		this.application.run((context) -> test.accept(new Shop(context)));
		assertThat(CurrentLock.leases()).isEmpty();
	}

	private static void assertLost(ThrowingCallable call) {
		assertThatExceptionOfType(LockLostException.class).isThrownBy(call).matches(new RetryableLockFailures());
	}

	/** Return the failure of a task that has received the leases of this thread. */
	private static Throwable inTask(Runnable work) {
		FutureTask<Void> task = new FutureTask<>(new LeaseTaskDecorator().decorate(work), null);
		new Thread(task).start();
		Throwable failure = catchThrowable(task::get);
		return (failure != null) ? failure.getCause() : null;
	}

	private static final class Shop {

		private final LockTemplate locks;

		private final LockRegistry registry;

		private final Wallets wallets;

		private final Jobs jobs;

		private final PlatformTransactionManager manager;

		private final TransactionTemplate transaction;

		Shop(BeanFactory beans) {
			this.locks = beans.getBean(LockTemplate.class);
			this.registry = beans.getBean(LockRegistry.class);
			this.wallets = beans.getBean(Wallets.class);
			this.jobs = beans.getBean(Jobs.class);
			this.manager = beans.getBean(PlatformTransactionManager.class);
			this.transaction = new TransactionTemplate(this.manager);
		}

		int balance() {
			return this.wallets.balance();
		}

		void deposit(int amount, Runnable meanwhile) {
			this.transaction.executeWithoutResult((status) -> this.wallets.add(amount, meanwhile));
		}

		void lose() {
			assertThat(this.locks.locks()).singleElement()
				.matches((held) -> this.locks.revoke(held.key(), held.owner(), "a test"));
		}

		void shutDown() {
			new LockShutdown(this.locks, Duration.ZERO).stop(NOTHING);
			LockLease lease = CurrentLock.lease();
			await().until(() -> !lease.isValid());
		}

	}

	static class Jobs {

		@Transactional
		@DistributedLock(key = KEY)
		void inTransaction(Runnable work) {
			work.run();
		}

		@DistributedLock(key = "invoice", mode = LockMode.CORRECTNESS, once = "forever")
		void once(Runnable work) {
			work.run();
		}

	}

}
