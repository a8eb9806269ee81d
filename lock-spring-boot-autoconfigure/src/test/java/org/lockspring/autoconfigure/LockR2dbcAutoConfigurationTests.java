package org.lockspring.autoconfigure;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.sql.SqlDialect;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.ClassPathResource;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.connection.init.ResourceDatabasePopulator;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

@Tag("extended")
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class LockR2dbcAutoConfigurationTests {

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class, LockR2dbcAutoConfiguration.class,
				TransactionAutoConfiguration.class));

	@Test
	void transactionOfALockedMethodClaimsItsToken() {
		this.contextRunner.withUserConfiguration(Application.class).run((context) -> {
			Accounts accounts = context.getBean(Accounts.class);
			assertThat(accounts.isClaimed().block()).isTrue();
			assertThat(accounts.isClaimed().block()).as("the next token").isTrue();
			assertThat(context.getBean("connectionFactoryTransactionManager"))
				.isSameAs(context.getBean(ReactiveTransactionManager.class))
				.isInstanceOf(FencedR2dbcTransactionManager.class);
		});
	}

	@Test
	void ownTransactionManagerIsFencedAndKeepsItsSettings() {
		this.contextRunner.withUserConfiguration(Application.class, OwnTransactionManager.class).run((context) -> {
			assertThat(context.getBean(Accounts.class).isClaimed().block()).isTrue();
			FencedR2dbcTransactionManager manager = context.getBean("own", FencedR2dbcTransactionManager.class);
			assertThat(manager.isEnforceReadOnly()).isTrue();
			assertThat(manager.getTransactionExecutionListeners()).contains(OwnTransactionManager.LISTENER);
		});
	}

	@Test
	void transactionManagerThatCannotBeFencedIsReported(CapturedOutput output) {
		this.contextRunner.withUserConfiguration(Application.class, SpecialTransactionManager.class)
			.run((context) -> assertThat(output).contains("Accounts#isClaimed", "'special' are not fenced"));
	}

	@Test
	void onlyTransactionManagerMustBeFencedOrDeclaredIfMistakesFail() {
		ApplicationContextRunner failing = this.contextRunner
			.withUserConfiguration(Application.class, SpecialTransactionManager.class)
			.withPropertyValues("lock.on-mistake=fail");
		failing.run((context) -> assertThat(context).getFailure().hasMessageContaining("'special' are not fenced"));
		failing.withPropertyValues("lock.intended.unfenced-reactive-manager=special")
			.run((context) -> assertThat(ReportedMistakes.of(context)).isEmpty());
	}

	@Test
	void missingTableIsReportedWithItsConfiguredName(CapturedOutput output) {
		this.contextRunner.withUserConfiguration(Application.class)
			.withPropertyValues("lock.tables.prefix=app_")
			.run((context) -> await().untilAsserted(
					() -> assertThat(output).contains("Accounts#isClaimed", "CREATE TABLE IF NOT EXISTS app_fence")));
	}

	@Test
	void dialectWithoutReactiveClaimsIsReported(CapturedOutput output) {
		this.contextRunner.withUserConfiguration(Application.class)
			.withBean(SqlDialect.class, () -> SqlDialect.standard("H2"))
			.run((context) -> {
				await().untilAsserted(
						() -> assertThat(output).contains("Accounts#isClaimed", "lock.fencing.r2dbc.enabled=false"));
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(context.getBean(Accounts.class).isClaimed()::block);
				assertThat(TransactionalOperator.create(context.getBean(ReactiveTransactionManager.class))
					.transactional(Mono.just("unlocked"))
					.block()).isEqualTo("unlocked");
			});
	}

	@Test
	void guardCanBeTurnedOff(CapturedOutput output) {
		this.contextRunner.withUserConfiguration(Application.class, OwnTransactionManager.class)
			.withPropertyValues("lock.fencing.r2dbc.enabled=false")
			.run((context) -> {
				assertThat(context).doesNotHaveBean(R2dbcFencingGuard.class)
					.doesNotHaveBean(FencedR2dbcTransactionManager.class);
				assertThat(output).doesNotContain("'own' are not fenced");
			});
	}

	@Test
	void startDoesNotWaitForTheDatabase() {
		CompletableFuture<Void> started = new CompletableFuture<>();
		AtomicBoolean asked = new AtomicBoolean();
		ConnectionFactory silent = new DelegatingConnectionFactory(ConnectionFactories.get("r2dbc:h2:mem:///silent")) {

			@Override
			public Mono<? extends Connection> create() {
				asked.set(true);
				started.join();
				return Mono.never();
			}

		};
		this.contextRunner.withBean(ConnectionFactory.class, () -> silent)
			.withBean(Accounts.class, () -> new Accounts(DatabaseClient.create(silent)))
			.run((context) -> {
				started.complete(null);
				assertThat(context).hasNotFailed();
				await().untilTrue(asked);
			});
	}

	@Test
	void guardNeedsNoSpringJdbc() {
		this.contextRunner.withBean(ConnectionFactory.class, new Application()::connectionFactory)
			.withClassLoader(new FilteredClassLoader("org.springframework.jdbc", "org.springframework.boot.jdbc"))
			.run((context) -> context.getBean(R2dbcFencingGuard.class).claim("r", new FencingToken(1)));
	}

	@Test
	void nothingHappensWithoutR2dbc() {
		this.contextRunner
			.run((context) -> assertThat(context).hasNotFailed().doesNotHaveBean(R2dbcFencingGuard.class));
		this.contextRunner.withClassLoader(new FilteredClassLoader("io.r2dbc", "org.springframework.r2dbc"))
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement
	static class Application {

		@Bean
		ConnectionFactory connectionFactory() {
			ConnectionFactory created = ConnectionFactories
				.get("r2dbc:h2:mem:///" + UUID.randomUUID() + "?options=DB_CLOSE_DELAY=-1");
			new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-fence-h2.sql"))
				.populate(created)
				.block();
			return created;
		}

		@Bean
		Accounts accounts(ConnectionFactory connectionFactory) {
			return new Accounts(DatabaseClient.create(connectionFactory));
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OwnTransactionManager {

		static final TransactionExecutionListener LISTENER = new TransactionExecutionListener() {
		};

		@Bean
		R2dbcTransactionManager own(ConnectionFactory connectionFactory) {
			R2dbcTransactionManager manager = new R2dbcTransactionManager(connectionFactory);
			manager.setEnforceReadOnly(true);
			manager.setTransactionExecutionListeners(List.of(LISTENER));
			return manager;
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class SpecialTransactionManager {

		@Bean
		R2dbcTransactionManager special(ConnectionFactory connectionFactory) {
			return new R2dbcTransactionManager(connectionFactory) {
			};
		}

	}

	static class Accounts {

		private final DatabaseClient database;

		Accounts(DatabaseClient database) {
			this.database = database;
		}

		/** Return whether the guard has the token of the lease. */
		@Transactional
		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public Mono<Boolean> isClaimed() {
			return this.database.sql("SELECT token FROM lock_fence")
				.map((row) -> row.get(0, Long.class))
				.one()
				.flatMap((claimed) -> ReactiveLockTemplate.currentLease()
					.map((lease) -> claimed == lease.fencingToken().value()));
		}

	}

}
