package org.lockspring.composition;

import java.util.List;
import java.util.UUID;
import java.util.function.Function;

import javax.sql.DataSource;

import com.p6spy.engine.event.JdbcEventListener;
import com.p6spy.engine.spy.P6DataSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import net.ttddyy.dsproxy.support.ProxyDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/** A holder checks whether a bill is paid. The replica never receives the payment. */
@Tag("extended")
@UsesServer("h2")
class ReplicaReadTests {

	private static final LockRequest REQUEST = LockRequest.of("bill");

	private final DataSource primary = ThreadDataSources.database("fence");

	private final DataSource replica = ThreadDataSources.database("fence");

	@ParameterizedTest
	@CsvSource({ "false, false", "false, true", "true, false" })
	void readUnderTheLockSeesTheLastCommit(boolean jpa, boolean wrapped) {
		withManager(application(lazy(this.primary)), jpa).withPropertyValues("lock.fencing.jdbc.auto-commit=" + wrapped)
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				wallets.withoutTransaction(() -> payOnce(wallets));
				wallets.withoutTransaction(() -> payOnce(wallets));
				assertThat(wallets.balance()).isEqualTo(90);
				assertThat(wallets.reading(wallets::balance)).as("without the lock").isEqualTo(100);
			});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Tag("slow")
	@UsesServer("postgresql")
	void transactionStaysReadOnlyOnThePrimary(boolean jpa) {
		withManager(application(lazy(SqlServers.freshDatabase("postgresql", "fence"))), jpa).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(() -> assertThatRuntimeException()
				.isThrownBy(
						() -> wallets.reading(() -> context.getBean(JdbcTemplate.class).update("DELETE FROM wallet")))
				.withMessageContaining("read-only transaction"));
		});
	}

	/** With open-in-view, the write follows on the connection of the read. */
	@Test
	@Tag("slow")
	@UsesServer("postgresql")
	void connectionOfARequestCanWriteAfterwards() {
		withManager(application(lazy(SqlServers.freshDatabase("postgresql", "fence"))), true).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
			try (EntityManager entities = factory.createEntityManager()) {
				TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
				wallets.withoutTransaction(() -> payOnce(wallets));
				wallets.withoutTransaction(() -> payOnce(wallets));
			}
			finally {
				TransactionSynchronizationManager.unbindResource(factory);
			}
			assertThat(wallets.balance()).isEqualTo(90);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "Wallets#withoutTransaction", "*.Wallets.reading" })
	void intendedReadStaysOnTheReplica(String name) {
		application(lazy(this.primary)).withPropertyValues("lock.intended.replica-read=" + name).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.add(1);
			wallets.withoutTransaction(() -> assertThat(wallets.reading(wallets::balance)).isEqualTo(100));
		});
	}

	@ParameterizedTest
	@CsvSource({ "true, false", "true, true", "false, false" })
	void finderAndSaveLoseNoUpdateInEitherMode(boolean router, boolean jpa) {
		withManager(application(router ? new LazyConnectionDataSourceProxy(byReadOnlyFlag()) : lazy(this.primary)), jpa)
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				for (LockMode mode : List.of(LockMode.EFFICIENCY, LockMode.EFFICIENCY, LockMode.CORRECTNESS)) {
					locked(context, REQUEST.withMode(mode), () -> {
						int found = wallets.reading(wallets::balance);
						context.getBean(TransactionTemplate.class)
							.executeWithoutResult((status) -> wallets.add(found - 1 - wallets.balance()));
					});
				}
				assertThat(wallets.balance()).isEqualTo(97);
				assertThat(wallets.reading(wallets::balance)).as("without the lock").isEqualTo(100);
				assertThat(Wallets.reports(context)).isEmpty();
			});
	}

	@Test
	void readThatCannotBeMovedIsRefusedAndTheRemedyWorks() {
		application(lazy(ThreadDataSources.traced(this.primary))).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			for (LockMode mode : LockMode.values()) {
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> locked(context, REQUEST.withMode(mode), () -> payOnce(wallets)))
					.withMessageContainingAll("Wallets.reading", "reads from a replica", "@Transactional");
			}
			assertThat(wallets.balance()).isEqualTo(100);
			wallets.inTransaction(() -> payOnce(wallets));
			wallets.inTransaction(() -> payOnce(wallets));
			assertThat(wallets.balance()).isEqualTo(90);
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void separateReadIsMovedAndLeavesItsCallerAsItWas(boolean router) {
		application(router ? new LazyConnectionDataSourceProxy(byReadOnlyFlag()) : lazy(this.primary))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				wallets.add(1);
				TransactionTemplate separate = new TransactionTemplate(
						context.getBean(PlatformTransactionManager.class));
				separate.setReadOnly(true);
				separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
				Runnable read = () -> assertThat(separate.<Integer>execute((status) -> wallets.balance()))
					.isEqualTo(101);
				wallets.inTransaction(read);
				assertThat(wallets.<Integer>reading(() -> {
					locked(context, REQUEST, read);
					return wallets.balance();
				})).as("after the lock").isEqualTo(100);
			});
	}

	@Test
	void movedTransactionIsStillReadOnlyForTheFence() {
		application(new LazyConnectionDataSourceProxy(byReadOnlyFlag())).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			locked(context, REQUEST, () -> wallets.reading(() -> {
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> wallets.withoutTransaction(wallets::balance))
					.withMessageContaining("it is read-only");
				return null;
			}));
			assertThat(new JdbcTemplate(this.primary).queryForList("SELECT token FROM lock_fence")).isEmpty();
		});
	}

	/** Such a template begins a transaction in Redis unless Spring's is read-only. */
	@ParameterizedTest
	@ValueSource(strings = { "p6spy", "datasource-proxy", "spring" })
	@Tag("slow")
	@UsesServer({ "h2", "redis" })
	void transactionalRedisTemplateStillRespondsBehindAWrapper(String wrapper) {
		application(wrap(wrapper, this.primary))
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port())
			.run((context) -> {
				StringRedisTemplate redis = context.getBean(StringRedisTemplate.class);
				redis.setEnableTransactionSupport(true);
				Wallets wallets = context.getBean(Wallets.class);
				String views = "views:" + UUID.randomUUID();
				locked(context, REQUEST,
						() -> assertThat(wallets.<Long>reading(() -> redis.opsForValue().increment(views))).isOne());
			});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void readIsMovedBehindAWrapper(boolean router) {
		application(router ? new LazyConnectionDataSourceProxy(wrap("p6spy", byReadOnlyFlag()))
				: lazy(wrap("p6spy", this.primary)))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				wallets.add(1);
				locked(context, REQUEST, () -> assertThat(wallets.reading(wallets::balance)).isEqualTo(101));
			});
	}

	@Test
	void locksThatProtectNoDataLeaveTheirReadsOnTheReplica() {
		application(new LazyConnectionDataSourceProxy(byReadOnlyFlag())).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.add(1);
			for (LockRequest request : List.of(LockRequest.of("exports").withPermits(2),
					SubmissionRequests.of("Orders#place"))) {
				Function<Integer, Runnable> finds = (balance) -> () -> locked(context, request,
						() -> assertThat(wallets.reading(wallets::balance)).isEqualTo(balance));
				finds.apply(100).run();
				locked(context, REQUEST, finds.apply(101));
			}
		});
	}

	/** Without a lazy proxy, the router chooses before Spring sets the flag. */
	@Test
	void routerThatStillReadsFromThePrimaryIsNotReported() {
		application(byReadOnlyFlag()).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(() -> payOnce(wallets));
			assertThat(wallets.reading(wallets::balance)).isEqualTo(90);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void tenantCanStillBeChosenInsideTheTransaction() {
		application(new LazyConnectionDataSourceProxy(ThreadDataSources.dynamic(this.primary, this.replica)))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				wallets.add(1);
				wallets.withoutTransaction(() -> assertThat(
						wallets.<Integer>reading(() -> ThreadDataSources.as("north", wallets::balance)))
					.isEqualTo(100));
			});
	}

	private static void locked(BeanFactory context, LockRequest request, Runnable work) {
		context.getBean(LockTemplate.class).execute(request, (lease) -> {
			work.run();
			return true;
		});
	}

	private static void payOnce(Wallets wallets) {
		if (wallets.reading(wallets::balance) == 100) {
			wallets.inTransaction(() -> wallets.add(-10));
		}
	}

	private static DataSource wrap(String wrapper, DataSource target) {
		return switch (wrapper) {
			case "p6spy" -> {
				P6DataSource spy = new P6DataSource(target);
				// Its default listener writes a file
				spy.setJdbcEventListenerFactory(() -> new JdbcEventListener() {
				});
				yield spy;
			}
			case "datasource-proxy" -> new ProxyDataSource(target);
			default -> new DelegatingDataSource(target);
		};
	}

	private DataSource lazy(DataSource target) {
		LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(target);
		lazy.setReadOnlyDataSource(this.replica);
		return lazy;
	}

	private DataSource byReadOnlyFlag() {
		return ThreadDataSources.router(this.primary, this.replica,
				TransactionSynchronizationManager::isCurrentTransactionReadOnly);
	}

	private static ApplicationContextRunner withManager(ApplicationContextRunner application, boolean jpa) {
		return jpa ? application.withConfiguration(AutoConfigurations.of(HibernateJpaAutoConfiguration.class))
				: application;
	}

	private static ApplicationContextRunner application(DataSource dataSource) {
		return Wallets.application("memory").withBean(DataSource.class, () -> dataSource);
	}

}
