package org.lockspring.transaction;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.internal.lease.LostCounterRepair;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.transaction.internal.fence.TransactionFence;
import reactor.core.publisher.Mono;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;

/** The guard has seen a token that is newer than those of the store. */
class LostCounterTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private static final String NAME = "app:{k}";

	/** Centuries ahead of the store's clock. */
	private static final long AHEAD = 9_000_000_000_000_000L;

	private final NewestTokens guard = new NewestTokens();

	private final MemoryLockBackend store = new MemoryLockBackend();

	private LockTemplate locks(LockBackend backend, boolean repairs) {
		LockBackends backends = new LockBackends(backend, backend);
		TransactionFence fence = new TransactionFence(() -> List.of(this.guard), true, () -> false, new Reporter());
		return new LockTemplate(backends, new LockSettings("app"),
				repairs ? List.of(fence, new LostCounterRepair(backends)) : List.of(fence));
	}

	@Test
	void latestHolderLearnsThatTheStoreHasLostItsCounter() {
		this.guard.claim(NAME, new FencingToken(AHEAD, "before"));
		assertThatExceptionOfType(FencingTokenRegressionException.class)
			.isThrownBy(() -> locks(this.store, false).execute(REQUEST, (lease) -> fail("ran")))
			.withMessageContainingAll(NAME, String.valueOf(AHEAD), "lost its counter", "lock.fencing.heal=true")
			.withMessageNotContainingAny("etcd", "ZooKeeper");
	}

	@Tag("extended")
	@ParameterizedTest
	@CsvSource({ "etcd, false", "zookeeper, false", "unraisable, true" })
	void healingIsNotAdvisedIfItIsOnOrCannotWork(String store, boolean repairs) {
		this.guard.claim(NAME, new FencingToken(AHEAD, "before"));
		assertThatExceptionOfType(FencingTokenRegressionException.class)
			.isThrownBy(
					() -> locks(new Unraisable(store, this.store), repairs).execute(REQUEST, (lease) -> fail("ran")))
			.withMessageContaining("delete the tokens of '" + store + "'")
			.withMessageNotContaining("lock.fencing.heal");
	}

	@Test
	void holderWhoseLockHasEndedIsStale() {
		LockTemplate next = locks(this.store, false);
		this.guard.beforeNextClaim = () -> {
			this.store.reset();
			next.execute(REQUEST, (lease) -> null);
		};
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> locks(this.store, true).execute(REQUEST, (lease) -> fail("ran")))
			.isNotInstanceOf(FencingTokenRegressionException.class);
	}

	@Test
	void counterIsRaisedAndTheLockAcquiredAgainBeforeTheMethodRuns() {
		this.guard.claim(NAME, new FencingToken(AHEAD, "before"));
		LockTemplate locks = locks(this.store, true);
		assertThat(locks.<Long, RuntimeException>execute(REQUEST, (lease) -> lease.fencingToken().value()))
			.isEqualTo(AHEAD + 1);
		assertThat(locks.<Long, RuntimeException>execute(REQUEST, (lease) -> lease.fencingToken().value()))
			.isEqualTo(AHEAD + 2);
	}

	@Test
	void counterIsRaisedForAReactiveCaller() {
		this.guard.claim(NAME, new FencingToken(AHEAD, "before"));
		ReactiveLockTemplate locks = new ReactiveLockTemplate(locks(this.store, true));
		assertThat(locks.execute(REQUEST, (lease) -> Mono.just(lease.fencingToken().value())).block())
			.isEqualTo(AHEAD + 1);
	}

	@Test
	void acquisitionIsRepeatedOnlyOnce() {
		this.guard.claim(NAME, new FencingToken(AHEAD, "before"));
		this.guard.beforeNextClaim = () -> this.guard.beforeNextClaim = () -> this.guard.newest.put(NAME,
				new FencingToken(AHEAD + 1000, "before"));
		assertThatExceptionOfType(FencingTokenRegressionException.class)
			.isThrownBy(() -> locks(this.store, true).execute(REQUEST, (lease) -> fail("ran")))
			.satisfies((ex) -> assertThat(ex.getPresented().value()).isEqualTo(AHEAD + 1));
	}

	@Test
	void storeWhoseTokensCannotBeRaisedIsNamed() {
		this.guard.claim(NAME, new FencingToken(AHEAD, "before"));
		assertThatExceptionOfType(FencingTokenRegressionException.class).isThrownBy(
				() -> locks(new Unraisable("unraisable", this.store), true).execute(REQUEST, (lease) -> fail("ran")))
			.satisfies((ex) -> assertThat(ex.getSuppressed()).extracting(Throwable::getMessage)
				.contains("The tokens of the backend 'unraisable' cannot be raised"));
	}

	private static final class NewestTokens implements FencingGuard {

		private final Map<String, FencingToken> newest = new ConcurrentHashMap<>();

		private Runnable beforeNextClaim = () -> {
		};

		@Override
		public void claim(String resource, FencingToken token) {
			Runnable before = this.beforeNextClaim;
			this.beforeNextClaim = () -> {
			};
			before.run();
			FencingToken newest = this.newest.merge(resource, token,
					(one, other) -> one.isNewerThan(other) ? one : other);
			if (newest.isNewerThan(token)) {
				throw new StaleFencingTokenException(resource, token, newest, "it is older");
			}
		}

	}

	/** Numbers its locks itself, as etcd and ZooKeeper do. */
	private record Unraisable(String name, LockBackend store) implements LockBackend {

		@Override
		public boolean supports(LockMode mode) {
			return true;
		}

		@Override
		public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
			return this.store.acquire(attempt);
		}

		@Override
		public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
			return this.store.withdraw(attempt);
		}

		@Override
		public List<Assumption> assumptions(LockMode mode) {
			return List.of();
		}

	}

}
