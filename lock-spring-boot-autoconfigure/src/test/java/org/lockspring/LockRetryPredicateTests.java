package org.lockspring;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockFailures.Failure;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.MemoryLockFaultsAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import org.lockspring.testing.UsesServer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.retry.RetryPolicy;
import org.springframework.core.retry.RetryTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/** Tests the classification, and that retries with it commit each write once. */
@UsesServer("h2")
@SpringBootTest(classes = LockRetryPredicateTests.Application.class,
		properties = { "lock.efficiency.backend=memory", "lock.correctness.backend=memory", "lock.ttl=1h" })
class LockRetryPredicateTests {

	private static final LockRequest ACCOUNT = LockRequest.of("account").withMode(LockMode.CORRECTNESS);

	private final LockRetryPredicate predicate = new LockRetryPredicate();

	private final AtomicInteger attempts = new AtomicInteger();

	@Autowired
	private Payments payments;

	@Autowired
	private LockFaults faults;

	@Autowired
	private LockTemplate locks;

	@Autowired
	private JdbcTemplate jdbc;

	@Autowired
	private TransactionTemplate transactions;

	@BeforeEach
	void createTable() {
		this.jdbc.execute("CREATE TABLE payment (attempt INT)");
	}

	@AfterEach
	void reset() {
		this.faults.reset();
		this.jdbc.execute("DROP TABLE payment");
	}

	@ParameterizedTest
	@MethodSource("org.lockspring.LockFailures#all")
	void classifies(Failure failure) {
		assertThat(this.predicate.test(failure.exception())).as(failure.name()).isEqualTo(failure.retry());
	}

	@Test
	void everyPublicExceptionIsClassified() {
		List<String> exceptions = new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
			.withImportOption((location) -> location.contains("Exception") && !location.contains("/internal/"))
			.importPackages("org.lockspring")
			.stream()
			.filter((type) -> type.isAssignableTo(Throwable.class) && type.getModifiers().contains(JavaModifier.PUBLIC)
					&& !type.getModifiers().contains(JavaModifier.ABSTRACT))
			.map(JavaClass::getName)
			.toList();
		assertThat(exceptions).as("add a new exception to LockFailures and docs/failures.md")
			.contains(LockLostException.class.getName())
			.isSubsetOf(
					LockFailures.all().stream().map((failure) -> failure.exception().getClass().getName()).toList());
	}

	@Test
	void circularCausesEnd() {
		Exception cause = new IllegalStateException();
		Exception lost = new LockLostException("lost", cause);
		cause.addSuppressed(lost);
		assertThat(this.predicate.test(lost)).isTrue();
	}

	@Test
	void retryableRepeatsATransactionWhoseLockWasLost() {
		this.faults.lose("account");
		this.payments.inOneTransaction(this::pay);
		assertThat(committed()).containsExactly(2);
	}

	@Test
	void retryableRepeatsATransactionWhoseInnerLockWasBusy() {
		this.faults.makeBusy("inner");
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.payments.inOneTransaction(() -> {
				pay();
				this.locks.execute("inner", (lease) -> null);
			}));
		assertThat(this.attempts).hasValue(3);
		assertThat(committed()).isEmpty();
	}

	@Test
	void retryableDoesNotRepeatACallThatHasCommitted() {
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.payments.withoutTransaction(() -> {
				commit();
				this.faults.lose("account");
				commit();
			}));
		assertThat(this.attempts).hasValue(2);
		assertThat(committed()).containsExactly(1);
	}

	@Test
	void retryableDoesNotRepeatAfterAMistake() {
		assertThatExceptionOfType(LockKeyException.class).isThrownBy(() -> this.payments.inOneTransaction(() -> {
			pay();
			this.locks.execute(" ", (lease) -> null);
		}));
		assertThat(this.attempts).hasValue(1);
	}

	@Test
	void aBusyInnerLockIsNotRetriedAfterACommit() {
		this.faults.makeBusy("inner");
		Throwable failure = catchThrowable(() -> this.locks.execute(ACCOUNT, (lease) -> {
			commit();
			return this.locks.execute("inner", (inner) -> null);
		}));
		assertThat(failure).isInstanceOf(LockNotAcquiredException.class);
		assertThat(this.predicate.test(failure)).isFalse();
		assertThat(committed()).containsExactly(1);
	}

	@Test
	void aWrappedOutageIsNotRetriedAfterACommit() {
		Throwable failure = catchThrowable(() -> this.locks.execute(ACCOUNT, (lease) -> {
			commit();
			this.faults.makeUnavailable();
			return CompletableFuture.supplyAsync(() -> this.locks.execute("inner", (inner) -> null), Runnable::run)
				.join();
		}));
		assertThat(failure).isInstanceOf(CompletionException.class).hasCauseInstanceOf(LockUnavailableException.class);
		assertThat(this.predicate.test(failure)).isFalse();
	}

	@Test
	void aBusyInnerLockIsRetriedBeforeAnyCommit() {
		this.faults.makeBusy("inner");
		Throwable failure = catchThrowable(
				() -> this.locks.execute(ACCOUNT, (lease) -> this.locks.execute("inner", (inner) -> commit())));
		assertThat(this.predicate.test(failure)).isTrue();
		assertThat(committed()).isEmpty();
	}

	@Test
	void aLostInnerLockAccountsForAnEarlierCommit() {
		this.faults.lose("account");
		Throwable failure = catchThrowable(() -> this.locks.execute(ACCOUNT.withKey("outer"), (lease) -> {
			commit();
			return this.locks.execute(ACCOUNT, (inner) -> commit());
		}));
		assertThat(failure).isInstanceOf(LockOutcomeUnknownException.class);
		assertThat(this.predicate.test(failure)).isFalse();
	}

	@Test
	void aLossThatIsWrappedUnderTheLockMayHideACommit() {
		Throwable failure = catchThrowable(() -> this.locks.execute(ACCOUNT, (lease) -> {
			commit();
			this.faults.lose("account");
			return CompletableFuture.supplyAsync(this::commit, Runnable::run).join();
		}));
		assertThat(failure).isInstanceOf(CompletionException.class).hasCauseInstanceOf(LockLostException.class);
		assertThat(committed()).containsExactly(1);
		assertThat(this.predicate.test(failure)).isFalse();
	}

	@Test
	void aLossThatIsWrappedOutsideTheLockMatches() {
		this.faults.lose("account");
		Throwable failure = catchThrowable(
				() -> CompletableFuture.supplyAsync(() -> this.locks.execute(ACCOUNT, (lease) -> commit())).join());
		assertThat(committed()).isEmpty();
		assertThat(this.predicate.test(failure)).isTrue();
	}

	/** Another limit that the Javadoc states. */
	@Test
	void aLossUnderAHandleSaysNothingAboutAnEarlierCommit() {
		Throwable failure = catchThrowable(() -> {
			try (LockLease lease = this.locks.acquire(ACCOUNT)) {
				commit();
				this.faults.lose(lease.key());
				commit();
			}
		});
		assertThat(failure).isInstanceOf(LockLostException.class);
		assertThat(this.predicate.test(failure)).isTrue();
		assertThat(committed()).containsExactly(1);
	}

	@Test
	void theExceptionOfAMethodWinsOverALoss() {
		this.faults.lose("account");
		assertThatExceptionOfType(ArithmeticException.class).isThrownBy(() -> this.payments.inOneTransaction(() -> {
			pay();
			throw new ArithmeticException();
		})).satisfies((ex) -> assertThat(ex.getSuppressed()).hasExactlyElementsOfTypes(LockLostException.class));
		assertThat(this.attempts).hasValue(1);
	}

	@Test
	void worksInARetryPolicy() throws Exception {
		this.faults.lose("account");
		new RetryTemplate(RetryPolicy.builder().predicate(this.predicate).delay(Duration.ZERO).build())
			.execute(() -> this.locks.execute(ACCOUNT, (lease) -> commit()));
		assertThat(committed()).containsExactly(2);
	}

	@Test
	void worksInReactor() {
		this.faults.makeUnavailable();
		Consumer<Retry.RetrySignal> recover = (signal) -> this.faults.reset();
		Mono.fromCallable(() -> this.locks.execute(ACCOUNT, (lease) -> commit()))
			.retryWhen(Retry.max(1).filter(this.predicate).doBeforeRetry(recover))
			.block();
		assertThat(committed()).containsExactly(1);
	}

	private int pay() {
		return this.jdbc.update("INSERT INTO payment VALUES (?)", this.attempts.incrementAndGet());
	}

	private Integer commit() {
		return this.transactions.execute((status) -> pay());
	}

	private List<Integer> committed() {
		return this.jdbc.queryForList("SELECT attempt FROM payment", Integer.class);
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
			JdbcTemplateAutoConfiguration.class, TransactionAutoConfiguration.class, LockAutoConfiguration.class,
			LockFencingAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
			MemoryLockFaultsAutoConfiguration.class })
	@EnableResilientMethods
	@Import(Payments.class)
	static class Application {

	}

	static class Payments {

		@Retryable(predicate = LockRetryPredicate.class, maxRetries = 2, delay = 0)
		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		@Transactional
		public void inOneTransaction(Runnable work) {
			work.run();
		}

		@Retryable(predicate = LockRetryPredicate.class, maxRetries = 2, delay = 0)
		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public void withoutTransaction(Runnable work) {
			work.run();
		}

	}

}
