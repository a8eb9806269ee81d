package org.lockspring.autoconfigure.internal.jdbc;

import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.GeneratedKeyHolder;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

@UsesServer({ "h2", "postgresql" })
@ExtendWith(OutputCaptureExtension.class)
class DataSourceFencingTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
				TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.wait-time=0");

	@Test
	void withoutTheWrapperTheFirstCallIsReported(CapturedOutput output) {
		this.runner.withPropertyValues("lock.fencing.jdbc.auto-commit=false").run((context) -> {
			assertThat(context.getBean(DataSource.class)).isExactlyInstanceOf(HikariDataSource.class);
			JdbcTemplate jdbc = table(context);
			LockTemplate locks = context.getBean(LockTemplate.class);
			locks.execute(REQUEST.withCaller("Stock#fenced"), (lease) -> context.getBean(TransactionTemplate.class)
				.execute((status) -> jdbc.update("DELETE FROM item")));
			locks.execute(REQUEST.withCaller("Stock#bare").withWaitTime(Duration.ofMinutes(1)),
					(lease) -> jdbc.update("DELETE FROM item"));
			assertThat(output).containsOnlyOnce("Stock#bare: it has mode = CORRECTNESS").doesNotContain("Stock#fenced");
		});
	}

	@Test
	void everyKindOfStaleWriteIsRefused() {
		onPostgres().run((context) -> {
			JdbcTemplate jdbc = table(context);
			List<Runnable> writes = List.of(() -> jdbc.execute("delete from item"),
					() -> jdbc.update("/* note */ -- note\n UPDATE item SET id = ?", 9),
					() -> jdbc.queryForList("WITH gone AS (DELETE FROM item RETURNING id) SELECT id FROM gone"),
					() -> jdbc.batchUpdate("INSERT INTO item VALUES (8)", "INSERT INTO item VALUES (9)"), () -> jdbc
						.batchUpdate("INSERT INTO item VALUES (?)", List.of(new Object[] { 8 }, new Object[] { 9 })));
			for (Runnable write : writes) {
				try (LockLease lease = context.getBean(LockTemplate.class)
					.acquire(LockRequest.of("k" + writes.indexOf(write)).withMode(LockMode.CORRECTNESS))) {
					context.getBean(FencingGuard.class)
						.claim(lease.name(), new FencingToken(lease.fencingToken().value() + 1));
					assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(write::run);
					assertThat(jdbc.queryForList("SELECT id FROM item", Integer.class)).containsExactly(1);
				}
			}
		});
	}

	/** Spring keeps the connection of the first query until the scope ends. */
	@ParameterizedTest
	@Tag("extended")
	@ValueSource(strings = { "SUPPORTS", "NOT_SUPPORTED", "NEVER", "another database" })
	void staleWriteIsRefusedOnAConnectionFromBeforeTheLock(String scope) {
		onPostgres().run((context) -> {
			JdbcTemplate jdbc = table(context);
			TransactionTemplate outer = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
			if (scope.equals("another database")) {
				outer.setTransactionManager(new JdbcTransactionManager(database()));
			}
			else {
				outer.setPropagationBehaviorName("PROPAGATION_" + scope);
			}
			LockTemplate locks = context.getBean(LockTemplate.class);
			outer.executeWithoutResult((status) -> {
				jdbc.queryForList("SELECT id FROM item");
				locks.execute(REQUEST.withKey("valid"), (lease) -> jdbc.update("UPDATE item SET id = 2"));
				assertThatExceptionOfType(StaleFencingTokenException.class)
					.isThrownBy(() -> locks.execute(REQUEST, (lease) -> {
						FencingToken newer = new FencingToken(lease.fencingToken().value() + 1);
						CompletableFuture.runAsync(() -> context.getBean(FencingGuard.class).claim(lease.name(), newer))
							.join();
						return jdbc.update("DELETE FROM item");
					}));
				// The other database has no guard, so its commit would be refused
				status.setRollbackOnly();
			});
			assertThat(jdbc.queryForList("SELECT id FROM item", Integer.class)).containsExactly(2);
		});
	}

	@Test
	@Tag("extended")
	void staleWriteIsRefusedOnAConnectionThatWasBorrowedByHandBeforeTheLock() {
		onPostgres().run((context) -> {
			JdbcTemplate jdbc = table(context);
			try (Connection connection = context.getBean(DataSource.class).getConnection();
					Statement statement = connection.createStatement()) {
				assertThatExceptionOfType(StaleFencingTokenException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> {
						context.getBean(FencingGuard.class)
							.claim(lease.name(), new FencingToken(lease.fencingToken().value() + 1));
						return statement.executeUpdate("DELETE FROM item");
					}));
			}
			assertThat(jdbc.queryForList("SELECT id FROM item", Integer.class)).containsExactly(1);
		});
	}

	@ParameterizedTest
	@Tag("extended")
	@CsvSource({ "plain,aware", "plain,lazy", "lazy,aware", "lazy,lazy", "lazy over its own pool,aware" })
	void closingAStreamKeepsTheTransactionsConnection(String bean, String proxy) {
		this.runner.withBean("pool", DataSource.class, DataSourceFencingTests::database)
			.withInitializer((created) -> register((GenericApplicationContext) created, bean))
			.run((context) -> {
				JdbcTemplate jdbc = table(context);
				DataSource main = context.getBean(DataSource.class);
				DataSource outer = proxy.equals("aware") ? new TransactionAwareDataSourceProxy(main)
						: new LazyConnectionDataSourceProxy(main);
				new TransactionTemplate(new JdbcTransactionManager(outer)).executeWithoutResult((status) -> {
					JdbcTemplate behind = new JdbcTemplate(outer);
					try (Stream<Integer> ids = behind.queryForStream("SELECT id FROM item",
							(row, i) -> row.getInt(1))) {
						assertThat(ids).containsExactly(1);
					}
					behind.update("UPDATE item SET id = 2");
				});
				assertThat(jdbc.queryForList("SELECT id FROM item", Integer.class)).containsExactly(2);
			});
	}

	@Test
	void statementsKeepTheirResultsAndErrors(CapturedOutput output) {
		onPostgres().run((context) -> {
			JdbcTemplate jdbc = table(context);
			jdbc.setFetchSize(1);
			context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> {
				GeneratedKeyHolder key = new GeneratedKeyHolder();
				JdbcClient.create(jdbc).sql("INSERT INTO item DEFAULT VALUES").update(key);
				assertThat(key.getKey()).isEqualTo(2);
				assertThatExceptionOfType(DuplicateKeyException.class)
					.isThrownBy(() -> jdbc.update("INSERT INTO item VALUES (1)"));
				assertThat(jdbc.queryForList("DELETE FROM item RETURNING id", Integer.class))
					.containsExactlyInAnyOrder(1, 2);
				jdbc.execute("VACUUM item");
				return true;
			});
			assertThat(jdbc.queryForList("SELECT id FROM item")).isEmpty();
			assertThat(output).doesNotContain("has mode = CORRECTNESS", "Locks share the connections");
		});
	}

	@Test
	@Tag("extended")
	void poolKeepsItsClassItsMetricsAndItsConnections() {
		this.runner.run((context) -> {
			HikariDataSource pool = context.getBean(HikariDataSource.class);
			try (Connection connection = pool.getConnection()) {
				assertThat(connection.isWrapperFor(JdbcConnection.class)).isTrue();
				assertThat(context.getBean(DataSourcePoolMetadataProvider.class)
					.getDataSourcePoolMetadata(new LazyConnectionDataSourceProxy(pool))
					.getActive()).isEqualTo(1);
			}
			assertThat(TransactionSynchronizationUtils.unwrapResourceIfNecessary(pool))
				.isExactlyInstanceOf(HikariDataSource.class);
			try (Connection connection = pool.getConnection()) {
				pool.evictConnection(connection);
				await().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
			}
		});
	}

	@ParameterizedTest
	@Tag("extended")
	@ValueSource(strings = { "router", "lazy", "aware", "refreshed", "decorated" })
	void writeIsFencedBehind(String wrapper) {
		this.runner.withBean("pool", DataSource.class, DataSourceFencingTests::database)
			.withInitializer((created) -> register((GenericApplicationContext) created, wrapper))
			.withPropertyValues("lock.tables.initialize=always", "lock.correctness.backend=memory")
			.run((context) -> {
				JdbcTemplate jdbc = table(context);
				try (LockLease lease = context.getBean(LockTemplate.class).acquire(REQUEST)) {
					jdbc.update("UPDATE item SET id = 2");
					context.getBean(TransactionTemplate.class)
						.executeWithoutResult((status) -> jdbc.update("UPDATE item SET id = id + 1"));
					context.getBean(FencingGuard.class).claim(lease.name(), new FencingToken(Long.MAX_VALUE / 2));
					assertThatException().isThrownBy(() -> jdbc.update("DELETE FROM item"))
						.isInstanceOfAny(StaleFencingTokenException.class, LockOutcomeUnknownException.class);
				}
				catch (LockOutcomeUnknownException ex) {
					// The release reports the loss too
				}
				assertThat(jdbc.queryForList("SELECT id FROM item", Integer.class)).containsExactly(3);
			});
	}

	private static void register(GenericApplicationContext context, String wrapper) {
		Supplier<DataSource> pool = () -> context.getBean("pool", DataSource.class);
		RootBeanDefinition main = new RootBeanDefinition(DataSource.class, () -> switch (wrapper) {
			case "router" -> {
				AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
					@Override
					protected Object determineCurrentLookupKey() {
						return "tenant";
					}
				};
				router.setTargetDataSources(Map.of("tenant", pool.get()));
				yield router;
			}
			case "lazy" -> new LazyConnectionDataSourceProxy(pool.get());
			case "lazy over its own pool" -> new LazyConnectionDataSourceProxy(database());
			case "aware" -> new TransactionAwareDataSourceProxy(database());
			default -> database();
		});
		main.setPrimary(true);
		BeanDefinitionHolder holder = new BeanDefinitionHolder(main, "main");
		if (wrapper.equals("refreshed")) {
			context.getBeanFactory().registerScope("refresh", new SimpleThreadScope());
			main.setScope("refresh");
			holder = ScopedProxyUtils.createScopedProxy(holder, context, false);
		}
		context.registerBeanDefinition("main", holder.getBeanDefinition());
		if (wrapper.equals("decorated")) {
			context.addBeanFactoryPostProcessor((beans) -> context.registerBean(Decorator.class));
		}
	}

	@Test
	@Tag("extended")
	void writeToASecondDatabaseIsRefused() {
		this.runner
			.withBean("main", DataSource.class, DataSourceFencingTests::database, (bean) -> bean.setPrimary(true))
			.withBean("other", DataSource.class, DataSourceFencingTests::database)
			.run((context) -> {
				JdbcTemplate other = new JdbcTemplate(context.getBean("other", DataSource.class));
				other.execute("CREATE TABLE item (id INT)");
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class)
						.execute(REQUEST, (lease) -> other.update("INSERT INTO item VALUES (1)")))
					.withMessageContaining("no fencing guard watches");
				assertThat(other.queryForList("SELECT id FROM item")).isEmpty();
			});
	}

	@Test
	@Tag("extended")
	void adviceThatIsAddedToTheProxySeesEachConnection() {
		this.runner.run((context) -> {
			JdbcTemplate jdbc = table(context);
			AtomicInteger connections = new AtomicInteger();
			((Advised) context.getBean(DataSource.class)).addAdvice((MethodBeforeAdvice) (method, arguments,
					target) -> connections.addAndGet(method.getName().equals("getConnection") ? 1 : 0));
			jdbc.queryForList("SELECT id FROM item");
			assertThat(connections).hasPositiveValue();
		});
	}

	private static DataSource database() {
		return new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2).generateUniqueName(true).build();
	}

	private ApplicationContextRunner onPostgres() {
		return this.runner.withBean(DataSource.class, () -> {
			HikariDataSource pool = new HikariDataSource();
			pool.setDataSource(PostgresServer.freshDatabase());
			return pool;
		}).withPropertyValues("lock.tables.initialize=always");
	}

	private static JdbcTemplate table(BeanFactory context) {
		JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
		jdbc.execute("CREATE TABLE item (id INT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY)");
		jdbc.update("INSERT INTO item DEFAULT VALUES");
		return jdbc;
	}

	/** Wraps the bean after the library has, as a tracing starter may. */
	static class Decorator implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			return name.equals("main") ? new DelegatingDataSource((DataSource) bean) : bean;
		}

	}

}
