package org.lockspring.composition;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.annotation.DS;
import org.apache.kafka.clients.producer.MockProducer;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.DeferredRelease;
import org.lockspring.transaction.internal.fence.TransactionFence;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.SpringVersion;
import org.springframework.core.annotation.AliasFor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.mock.MockProducerFactory;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

/** With {@code joinTransaction = false}, the caller's transaction does not count. */
@Tag("extended")
@UsesServer("h2")
class JoinTransactionTests {

	private static final LockRequest REQUEST = LockRequest.of(Wallets.KEY).withMode(LockMode.CORRECTNESS);

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction", "disabled" })
	void methodCommitsAndReleasesWithOneConnectionBesideItsCallers(String backend) {
		ApplicationContextRunner application = backend.equals("disabled")
				? application("memory").withPropertyValues("lock.enabled=false", "lock.intended.locks-disabled=*")
				: application(backend);
		application.withPropertyValues("spring.datasource.hikari.maximum-pool-size=2").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Own own = context.getBean(Own.class);
			List<Consumer<Runnable>> methods = List.of(own::correct, own::efficient, own::once,
					(work) -> own.composed(Wallets.KEY, work));

			methods.forEach((method) -> inTransaction(context, (caller) -> {
				method.accept(() -> wallets.add(1));
				assertThat(context.getBean(LockTemplate.class).locks()).isEmpty();
				CheckedThread rival = new CheckedThread(() -> wallets.inTransaction(() -> wallets.add(0)));
				rival.start();
				rival.assertSucceeds();
				wallets.add(10);
				caller.setRollbackOnly();
			}));
			own.correct(() -> wallets.add(1));

			assertThat(wallets.balance()).isEqualTo(105);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void callerIsResumedAfterAFailure() {
		application("memory").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			TransactionTemplate caller = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
			caller.setName("caller");

			caller.executeWithoutResult((status) -> {
				assertThatIllegalStateException().isThrownBy(() -> context.getBean(Own.class).correct(() -> {
					wallets.add(1);
					throw new IllegalStateException();
				}));
				assertThat(TransactionSynchronizationManager.getCurrentTransactionName()).isEqualTo("caller");
				wallets.add(10);
			});

			assertThat(wallets.balance()).isEqualTo(110);
		});
	}

	@Test
	void callerMayBeReadOnlyOrAnAfterCommitListener() {
		application("memory").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Runnable deposit = () -> context.getBean(Own.class).correct(() -> wallets.add(1));

			wallets.reading(() -> {
				deposit.run();
				return true;
			});
			inTransaction(context, (caller) -> context.publishEvent(deposit));

			assertThat(wallets.balance()).isEqualTo(102);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void readOnlyCallerIsAdvisedTheAttributeOnlyWhereItWorks() {
		application("memory").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);

			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> wallets.reading(context.getBean(Own.class)::joining))
				.withMessageContainingAll("read-only", "Set joinTransaction = false");
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> wallets.reading(() -> {
				wallets.inTransaction(() -> wallets.add(1));
				return true;
			})).withMessageContaining("read-only").withMessageNotContaining("joinTransaction");
		});
	}

	@Test
	void choosingTheAdviceDoesNotFailALockDuringTheShutdown() {
		List<Boolean> results = new ArrayList<>();

		Wallets.application("memory", Closing.class)
			.withInitializer(
					(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
			.run((context) -> {
				TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
				LockTemplate own = new LockTemplate(context.getBean(LockBackends.class), LongTtl.settings("app"),
						List.of(context.getBean(DeferredRelease.class)));
				context.getBean(Closing.class).work = () -> results
					.add(transaction.execute((status) -> own.execute("k", (lease) -> true)));
			});

		assertThat(results).containsExactly(true);
	}

	@Test
	void futureKeepsItsLockBeyondTheCallersTransaction() {
		application("memory").run((context) -> {
			CompletableFuture<String> work = new CompletableFuture<>();
			List<CompletableFuture<String>> result = new ArrayList<>();

			inTransaction(context, (caller) -> result.add(context.getBean(Own.class).later(work)));

			assertThat(context.getBean(LockTemplate.class).isLocked("later")).isTrue();
			work.complete("done");
			assertThat(result.get(0).join()).isEqualTo("done");
			assertThat(context.getBean(LockTemplate.class).isLocked("later")).isFalse();
		});
	}

	@Test
	void keyThatTheCallerHoldsOrKeepsIsReentered() {
		application("memory").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			List<Object> tokens = new ArrayList<>();
			Runnable note = () -> tokens.add(CurrentLock.fencingToken());
			Runnable inner = () -> context.getBean(Own.class).correct(() -> {
				note.run();
				wallets.add(1);
			});

			wallets.inTransaction(() -> {
				note.run();
				inner.run();
			});
			inTransaction(context, (caller) -> {
				wallets.inTransaction(note);
				inner.run();
			});

			assertThat(tokens).containsExactly(tokens.get(0), tokens.get(0), tokens.get(2), tokens.get(2));
			assertThat(wallets.balance()).isEqualTo(102);
		});
	}

	/** Otherwise, an older holder could still change what the method reads. */
	@Test
	void reentryRenewsAClaimThatASavepointHasUndone() {
		application("memory").run((context) -> {
			JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
			TransactionTemplate nested = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
			nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);

			inTransaction(context, (caller) -> {
				nested.executeWithoutResult(
						(savepoint) -> context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> {
							savepoint.setRollbackOnly();
							return true;
						}));
				assertThat(jdbc.queryForList("SELECT token FROM lock_fence")).isEmpty();

				assertThatIllegalStateException().isThrownBy(() -> context.getBean(Own.class).correct(() -> {
					// The commit would claim too, but after the method has read
					throw new IllegalStateException();
				}));

				assertThat(jdbc.queryForList("SELECT token FROM lock_fence")).hasSize(1);
			});
		});
	}

	@Test
	void methodWithAStaleTokenDoesNotRun() {
		application("memory").run((context) -> {
			Own own = context.getBean(Own.class);
			List<LockLease> leases = new ArrayList<>();
			Runnable note = () -> leases.add(CurrentLock.lease());
			own.correct(note);
			context.getBean(JdbcFencingGuard.class).claim(leases.get(0).name(), new FencingToken(Long.MAX_VALUE));

			inTransaction(context, (caller) -> assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> own.correct(note)));

			assertThat(leases).hasSize(1);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void aspectChoosesAnotherTenantThanTheCallers(String backend) {
		DataSource south = ThreadDataSources.database("lock", "fence", "run");
		DataSource north = ThreadDataSources.database("lock", "fence", "run");
		application(backend).withUserConfiguration(TenantAdviceTests.Advice.class)
			.withBean(DataSource.class, () -> ThreadDataSources.dynamic(south, north))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);

				inTransaction(context, (caller) -> {
					context.getBean(Own.class).inNorth(() -> wallets.add(1));
					wallets.add(10);
				});

				assertThat(List.of(balance(south), balance(north))).containsExactly(110, 101);
				assertThat(new JdbcTemplate(north)
					.queryForList("SELECT * FROM " + (backend.equals("memory") ? "lock_fence" : "lock_entry")))
					.hasSize(1);
				assertThat(Wallets.reports(context)).isEmpty();
			});
	}

	static Stream<Arguments> managers() {
		BiConsumer<BeanFactory, Runnable> plain = (beans, work) -> beans.getBean(Own.class).efficient(work);
		BiConsumer<BeanFactory, Runnable> named = (beans, work) -> beans.getBean(Own.class).inSecond(work);
		return Stream.of(Arguments.of(Named.of("primary", plain), Wallets.class, true),
				Arguments.of(Named.of("named", named), Wallets.class, false),
				Arguments.of(Named.of("configured", plain), SecondByDefault.class, false));
	}

	/** A write to the caller's other database would commit after the release. */
	@ParameterizedTest
	@MethodSource("managers")
	void onlyTheManagerOfTheMethodGivesUpItsConnection(BiConsumer<BeanFactory, Runnable> method, Class<?> bean,
			boolean suspended) {
		application("memory").withUserConfiguration(TwoManagers.class, bean).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);

			inTransaction(context, (caller) -> {
				Throwable failure = catchThrowable(() -> method.accept(context, () -> wallets.add(1)));
				assertThat(failure)
					.matches((thrown) -> suspended ? thrown == null : thrown instanceof InvalidLockDefinitionException);
				assertThat(context.getBean(LockTemplate.class).isLocked("efficient")).isFalse();
				wallets.add(10);
			});
			assertThat(wallets.balance()).isEqualTo(suspended ? 111 : 110);
		});
	}

	@Test
	void methodOfAnotherManagerIsFencedExceptInItsCallersTransaction() {
		application("memory").withUserConfiguration(TwoManagers.class, Stock.class).run((context) -> {
			Stock stock = context.getBean(Stock.class);
			Wallets wallets = context.getBean(Wallets.class);
			Runnable lose = () -> ((ManagedLease) CurrentLock.lease()).lose(new IllegalStateException("expired"));
			TransactionTemplate advised = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
			advised.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			Runnable deposit = () -> advised.executeWithoutResult((status) -> wallets.add(1));

			inTransaction(context, (caller) -> {
				stock.take(deposit);
				stock.take(deposit);
				assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> stock.take(lose));
				assertThatExceptionOfType(LockLostException.class)
					.isThrownBy(() -> stock.take(() -> advised.executeWithoutResult((status) -> wallets.add(1, lose))));
				// Afterwards, a lock claims in the caller's transaction again
				context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> true);
				caller.setRollbackOnly();
			});

			assertThat(wallets.balance()).isEqualTo(102);
			assertThat(
					context.getBean(JdbcTemplate.class).queryForList("SELECT resource FROM lock_fence", String.class))
				.isNotEmpty()
				.allMatch((resource) -> resource.contains("stock"));
		});
	}

	@Test
	void onlyAWriteThatCommitsAfterTheReleaseIsRefused() {
		application("memory").withUserConfiguration(TwoManagers.class, Stock.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Stock stock = context.getBean(Stock.class);
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRequest same = LockRequest.of("stock").withMode(LockMode.CORRECTNESS);
			Runnable deposit = () -> stock.take(() -> wallets.add(1));
			JdbcTemplate own = new JdbcTemplate(
					context.getBean("second", JdbcTransactionManager.class).getDataSource());
			inTransaction(context,
					(caller) -> stock.take(() -> own.update("UPDATE wallet SET balance = ?", wallets.balance())));
			locks.executeWithoutResult(same, (lease) -> inTransaction(context, (caller) -> deposit.run()));
			assertThat(Wallets.reports(context)).isEmpty();
			inTransaction(context, (caller) -> {
				locks.execute(same, (lease) -> true);
				deposit.run();
			});
			inTransaction(context,
					(caller) -> assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(deposit::run)
						.withMessageContainingAll("Stock#take", "another manager", "REQUIRES_NEW"));
			assertThat(wallets.balance()).isEqualTo(102);
		});
	}

	@Test
	void callerInAKafkaTransactionLetsTheMethodWrite() {
		MockProducer<String, String> producer = new MockProducer<>();
		producer.initTransactions();
		ProducerFactory<String, String> producers = new MockProducerFactory<>((transactional, id) -> producer, "tx");
		application("memory").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			TransactionTemplate kafka = new TransactionTemplate(new KafkaTransactionManager<>(producers));
			context.getAutowireCapableBeanFactory().initializeBean(kafka, "kafka");
			kafka.executeWithoutResult((status) -> context.getBean(Own.class).correct(() -> wallets.add(1)));
			assertThat(wallets.balance()).isEqualTo(101);
			assertThat(producer.transactionCommitted()).isTrue();
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void applicationMayDeclareSeveralFencesAndReleases() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
			.withBean("ordersFence", TransactionFence.class,
					() -> new TransactionFence(List::of, true, () -> true, new Reporter()))
			.withBean("stockFence", TransactionFence.class,
					() -> new TransactionFence(List::of, true, () -> true, new Reporter()))
			.withBean("ordersRelease", DeferredRelease.class)
			.withBean("stockRelease", DeferredRelease.class)
			.run((context) -> assertThat(
					context.getBean(LockTemplate.class).<Boolean, RuntimeException>execute(REQUEST, (lease) -> true))
				.isTrue());
	}

	static Stream<Arguments> refusals() {
		return Stream.of(Arguments.of(Undeclared.class, "Add @Transactional(propagation = REQUIRES_NEW)"),
				Arguments.of(Required.class, "Add @Transactional(propagation = REQUIRES_NEW)"),
				Arguments.of(Reactive.class, "the method is reactive"),
				Arguments.of(Mixed.class, "Set joinTransaction = false on each"),
				Arguments.of(Leading.class, "Move that annotation to the caller"));
	}

	@ParameterizedTest
	@MethodSource("refusals")
	void startFailsIfTheAttributeCannotWork(Class<?> bean, String message) {
		Wallets.application("memory", bean)
			.run((context) -> assertThat(context).getFailure()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContainingAll(bean.getSimpleName() + "#run()", "joinTransaction = false", message));
	}

	@Test
	void startFailsWithWeaving() {
		application("memory").withPropertyValues("lock.annotation.mode=aspectj")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("joinTransaction = false", "a woven lock"));
	}

	@Test
	void attributeThatAnAspectHasLeftBehindIsNamedIfSpringPassesItOn() {
		Wallets.application("memory", Migrated.class).run((context) -> {
			if (SpringVersion.getVersion().startsWith("6.")) {
				assertThat(context).getFailure()
					.hasMessageContainingAll("Migrated#run()", "WithSeconds", "'waitTime'", "Delete that attribute");
			}
			else {
				assertThat(context).hasNotFailed();
			}
		});
	}

	private static ApplicationContextRunner application(String backend) {
		return Wallets.application(backend, Own.class, Listener.class).withPropertyValues("lock.on-mistake=fail");
	}

	private static void inTransaction(BeanFactory application, Consumer<TransactionStatus> caller) {
		new TransactionTemplate(application.getBean(PlatformTransactionManager.class)).executeWithoutResult(caller);
	}

	private static int balance(DataSource database) {
		return new JdbcTemplate(database).queryForObject("SELECT balance FROM wallet", Integer.class);
	}

	@Retention(RetentionPolicy.RUNTIME)
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	@DistributedLock(mode = LockMode.CORRECTNESS, joinTransaction = false)
	@interface Locked {

		@AliasFor(annotation = DistributedLock.class)
		String key();

	}

	@Transactional(propagation = Propagation.REQUIRES_NEW)
	static class Own {

		@DistributedLock(key = Wallets.KEY, mode = LockMode.CORRECTNESS, joinTransaction = false)
		void correct(Runnable work) {
			work.run();
		}

		@DistributedLock(key = "efficient", joinTransaction = false)
		void efficient(Runnable work) {
			work.run();
		}

		@DistributedLock(key = "once", mode = LockMode.CORRECTNESS, once = "forever", joinTransaction = false)
		void once(Runnable work) {
			work.run();
		}

		@DistributedLock(key = Wallets.KEY, mode = LockMode.CORRECTNESS)
		boolean joining() {
			return true;
		}

		@Locked(key = "#key")
		void composed(String key, Runnable work) {
			work.run();
		}

		@DistributedLock(key = "later", joinTransaction = false)
		CompletableFuture<String> later(CompletableFuture<String> work) {
			return work;
		}

		@DS("north")
		@Locked(key = Wallets.KEY)
		public void inNorth(Runnable work) {
			work.run();
		}

		@Transactional(transactionManager = "second", propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "efficient", joinTransaction = false)
		void inSecond(Runnable work) {
			work.run();
		}

	}

	static class Listener {

		@TransactionalEventListener
		void committed(Runnable work) {
			work.run();
		}

	}

	/** Works during the shutdown, before the database closes. */
	static class Closing implements DisposableBean {

		Runnable work;

		Closing(DataSource database) {
			assertThat(database).isNotNull();
		}

		@Override
		public void destroy() {
			this.work.run();
		}

	}

	static class TwoManagers {

		@Bean
		@Primary
		JdbcTransactionManager first(DataSource database) {
			return new JdbcTransactionManager(database);
		}

		@Bean
		JdbcTransactionManager second() {
			return new JdbcTransactionManager(ThreadDataSources.database("fence"));
		}

	}

	static class Stock {

		@Transactional(transactionManager = "second", propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "stock", mode = LockMode.CORRECTNESS, joinTransaction = false)
		void take(Runnable work) {
			work.run();
		}

		@Bean
		static JdbcFencingGuard secondGuard(@Qualifier("second") JdbcTransactionManager manager) {
			return new JdbcFencingGuard(manager.getDataSource(), "memory", LongTtl.VALUE, LongTtl.VALUE);
		}

	}

	record SecondByDefault(BeanFactory beans) implements TransactionManagementConfigurer {

		@Override
		public TransactionManager annotationDrivenTransactionManager() {
			return this.beans.getBean("second", TransactionManager.class);
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@DistributedLock("k")
	@interface WithSeconds {

		long waitTime() default 5;

	}

	static class Migrated {

		@WithSeconds
		void run() {
		}

	}

	static class Undeclared {

		@DistributedLock(key = "k", joinTransaction = false)
		void run() {
		}

	}

	static class Required {

		@Transactional
		@DistributedLock(key = "k", joinTransaction = false)
		void run() {
		}

	}

	static class Reactive {

		@Locked(key = "k")
		Mono<Void> run() {
			return Mono.empty();
		}

	}

	static class Mixed {

		@Locked(key = "k")
		@DistributedLock("other")
		void run() {
		}

	}

	static class Leading {

		@Locked(key = "k")
		@LeaderOnly("job")
		void run() {
		}

	}

}
