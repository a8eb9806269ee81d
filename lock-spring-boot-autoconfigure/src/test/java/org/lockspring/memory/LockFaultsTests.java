package org.lockspring.memory;

import java.time.Duration;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.MemoryLockFaultsAutoConfiguration;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.test.context.TestContext;
import reactor.core.publisher.Mono;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** {@code LockRetryPredicateTests} has the faults in fenced transactions. */
class LockFaultsTests {

	private static final LockRequest FENCED = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final LockFaults faults = new LockFaults(new MemoryLockBackend(),
			new LockSettings("test", Duration.ofHours(1), Duration.ZERO));

	private final LockTemplate locks = this.faults.createTemplate();

	private final ApplicationContextRunner runner = new ApplicationContextRunner().withConfiguration(AutoConfigurations
		.of(LocalLockAutoConfiguration.class, LockAutoConfiguration.class, MemoryLockFaultsAutoConfiguration.class));

	@AfterEach
	void close() {
		this.locks.close();
	}

	@Test
	void aBusyLockRefusesBothModesAndNamesItsHolder() {
		this.faults.makeBusy("k");
		this.faults.makeBusy("k");
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> isValid("k"))
			.satisfies((ex) -> assertThat(ex.getHolder().instance()).isEqualTo("LockFaults"));
		assertThat(this.locks.tryAcquire(FENCED)).isEmpty();
		assertThat(isValid("other")).isTrue();
	}

	@Test
	void eachPermitIsMadeBusyByItself() {
		LockRequest request = LockRequest.of("k").withPermits(2);
		this.faults.makeBusy("k");
		assertThat(this.locks.tryExecute(request, LockLease::isValid)).contains(true);
		this.faults.makeBusy("k#2");
		assertThat(this.locks.tryExecute(request, LockLease::isValid)).isEmpty();
	}

	@Test
	void aHeldLockCannotBeMadeBusy() {
		try (LockLease lease = this.locks.acquire("k")) {
			assertThatIllegalStateException().isThrownBy(() -> this.faults.makeBusy("k")).withMessageContaining("'k'");
			this.faults.lose("k");
			this.faults.makeBusy("k");
			assertThat(lease.isValid()).isFalse();
		}
		assertThat(this.locks.tryAcquire(FENCED)).isEmpty();
	}

	@Test
	void onlyTheNextHolderLosesAFreeLock() {
		assertThat(isValid("k")).isTrue();
		this.faults.lose("k");
		assertThat(isValid("other")).isTrue();
		assertThat(isValid("k")).isFalse();
		assertThat(isValid("k")).isTrue();
	}

	@Test
	void onlyTheCurrentHolderLosesAHeldLock() {
		try (LockLease lease = this.locks.acquireDetached(LockRequest.of("k"))) {
			this.faults.lose("k");
			assertThat(lease.isValid()).isFalse();
			assertThat(isValid("k")).isTrue();
		}
	}

	@Test
	void aLossWithoutATransactionHasAnUnknownOutcome() {
		this.faults.lose("k");
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.locks.execute(FENCED, (lease) -> null))
			.withMessageContaining("LockFaults.lose");
	}

	@Test
	void aLossStopsAReactiveCaller() {
		this.faults.lose("k");
		Mono<Object> work = new ReactiveLockTemplate(this.locks).execute(FENCED, (lease) -> Mono.never());
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> work.block(Duration.ofSeconds(20)));
	}

	@Test
	void anOutageRefusesNewCallersOnly() {
		try (LockLease lease = this.locks.acquire("held")) {
			this.faults.makeUnavailable();
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> isValid("k"))
				.matches(LockUnavailableException::isRetryable);
			assertThat(lease.isValid()).isTrue();
		}
	}

	@Test
	void resetEndsAllFaults() {
		this.faults.makeUnavailable();
		this.faults.makeBusy("busy");
		this.faults.lose("lost");
		this.faults.reset();
		assertThat(isValid("busy")).isTrue();
		assertThat(isValid("lost")).isTrue();
	}

	@Test
	void anOutageFollowsOnUnavailable() {
		this.runner.withPropertyValues("lock.enabled=false", "lock.efficiency.on-unavailable=run").run((context) -> {
			LockTemplate template = context.getBean(LockTemplate.class);
			context.getBean(LockFaults.class).makeUnavailable();
			assertThat(template.tryExecute(LockRequest.of("k"), LockLease::isValid)).contains(false);
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> template.execute(FENCED, (lease) -> null));
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.enabled=false", "lock.efficiency.backend=memory" })
	void theBeanAffectsTheTemplateOfTheApplication(String property) {
		this.runner.withPropertyValues(property, "lock.namespace=shop").run((context) -> {
			LockTemplate template = context.getBean(LockTemplate.class);
			context.getBean(LockFaults.class).makeBusy("busy");
			context.getBean(LockFaults.class).lose("lost");
			assertThat(template.tryExecute(LockRequest.of("busy"), LockLease::isValid)).isEmpty();
			assertThat(template.tryExecute(LockRequest.of("lost"), LockLease::isValid)).contains(false);
		});
	}

	@Test
	void theBeanNeedsTheMemoryBackendAndTheTestFramework() {
		this.runner.run((context) -> assertThat(context).doesNotHaveBean(LockFaults.class));
		this.runner.withPropertyValues("lock.efficiency.backend=memory")
			.withClassLoader(new FilteredClassLoader(TestContext.class))
			.run((context) -> assertThat(context).doesNotHaveBean(LockFaults.class));
	}

	private boolean isValid(String key) {
		return this.locks.execute(key, LockLease::isValid);
	}

}
