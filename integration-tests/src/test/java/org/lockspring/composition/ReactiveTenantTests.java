package org.lockspring.composition;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.micrometer.context.ContextRegistry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.support.AopUtils;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

/** Reactive and blocking callers of one key, with a database for each tenant. */
@Tag("slow")
class ReactiveTenantTests {

	private static final String DEFAULT = "default";

	private static final LockRequest REQUEST = LockRequest.of("report").withName("report");

	private static final ThreadLocal<String> tenant = new ThreadLocal<>();

	abstract static class Contract {

		/** Whether a thread without a tenant has a database. */
		volatile boolean hasDefault = true;

		/** Return an application whose store uses the database of {@link #current()}. */
		abstract ApplicationContextRunner withStore(ApplicationContextRunner application);

		/** Whether the store can tell the database of a thread without a connection. */
		boolean isKnownRouter() {
			return true;
		}

		String current() {
			Assert.state(this.hasDefault || tenant.get() != null, "no tenant");
			return Objects.requireNonNullElse(tenant.get(), DEFAULT);
		}

		@AfterEach
		void endPropagation() {
			Hooks.disableAutomaticContextPropagation();
			ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
			tenant.remove();
		}

		@ParameterizedTest
		@CsvSource({ "EFFICIENCY, true", "CORRECTNESS, true", "EFFICIENCY, false" })
		void propagatedTenantExcludesBlockingCallersInBothDirections(LockMode mode, boolean automatic) {
			propagate(automatic);
			LockRequest request = REQUEST.withMode(mode);
			run((one, other) -> {
				tenant.set("a");
				try (LockLease lease = blocking(one).acquireDetached(request)) {
					tenant.remove();
					assertThat(reactive(other, "a", request, () -> true)).isNull();
					assertThat(reactive(other, "b", request, () -> true)).isTrue();
				}
				assertThat(reactive(other, "a", request, () -> isFree(one, "a"))).isFalse();
				assertThat(List.of("a", "b", DEFAULT)).allMatch((each) -> isFree(one, each));
				assertThat(reports(other)).doesNotContain("default database");
			});
		}

		@Test
		void propagatedTenantHasNoEntryInTheDefaultDatabase() {
			propagate(true);
			run((one, other) -> {
				assertThat(reactive(other, "a", REQUEST, () -> isFree(one, DEFAULT))).isTrue();
				try (LockLease lease = blocking(one).acquireDetached(REQUEST)) {
					assertThat(reactive(other, "a", REQUEST, () -> true)).isTrue();
				}
			});
		}

		@Test
		void tenantThatIsNotPropagatedIsReportedBesideOtherThreadLocals() {
			// The value arrives in a thread local that the router does not read
			ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", new ThreadLocal<String>());
			run((one, unused) -> {
				assertThat(reactive(one, "a", REQUEST, () -> true)).isTrue();
				assertThat(isFree(one, "a")).isTrue();
				assertThat(reports(one)).contains("lock.intended.tenant-not-propagated");
			});
		}

		@Test
		void entryOfTheTenantIsRenewed() {
			propagate(true);
			run((one, other) -> assertThat(reactive(other, "a", REQUEST.withTtl(Duration.ofSeconds(3)), () -> {
				await().until(() -> blocking(other).locks().get(0).renewals() > 4);
				return isFree(one, "a");
			})).isFalse());
		}

		@Test
		void storeWithoutADefaultDatabaseNeedsOnlyThatOfTheTenant() {
			propagate(true);
			run((one, other) -> {
				this.hasDefault = false;
				assertThat(reactive(other, "a", REQUEST, () -> isFree(one, "a"))).isFalse();
			});
		}

		@Test
		void callersThatAllUseTheDefaultDatabaseHaveOneEntryAndNoReport() {
			run((one, other) -> {
				for (int i = 0; i < 2; i++) {
					assertThat(reactive(other, DEFAULT, REQUEST.withMode(LockMode.CORRECTNESS),
							() -> isFree(one, DEFAULT)))
						.isFalse();
					assertThat(isFree(other, DEFAULT)).isTrue();
				}
				assertThat(reports(other)).doesNotContain("default database");
			});
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void tenantThatIsNotPropagatedIsReportedWhoeverComesFirst(boolean reactiveFirst) {
			run((one, unused) -> {
				assertThat(reactiveFirst || isFree(one, "a")).isTrue();
				assertThat(reactive(one, "a", REQUEST, () -> true)).isTrue();
				assertThat(!reactiveFirst || isFree(one, "a")).isTrue();
				assertThat(reports(one)).contains("report: the tenant was not propagated", "default database",
						"ThreadLocalAccessor");
			});
		}

		@Test
		void tenantOnTheSubscribersThreadIsReportedWithoutAnotherCaller() {
			assumeThat(isKnownRouter()).isTrue();
			run((one, unused) -> {
				tenant.set("a");
				assertThat(reactive(one, "a", REQUEST, () -> true)).isTrue();
				assertThat(reports(one)).contains("default database");
			});
		}

		static void propagate(boolean automatic) {
			ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", tenant);
			if (automatic) {
				Hooks.enableAutomaticContextPropagation();
			}
		}

		void run(BiConsumer<ApplicationContext, ApplicationContext> test) {
			ApplicationContextRunner application = withStore(
					new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
						.withPropertyValues(LongTtl.PROPERTY, "lock.on-mistake=fail"));
			application.run((one) -> application.run((other) -> test.accept(one, other)));
		}

		/** Return the result of the work; {@code null} if the lock is busy. */
		static Boolean reactive(ApplicationContext instance, String name, LockRequest request, Supplier<Boolean> work) {
			return instance.getBean(ReactiveLockTemplate.class)
				.tryExecute(request, (lease) -> Mono.fromSupplier(work).subscribeOn(Schedulers.boundedElastic()))
				.contextWrite((context) -> context.put("tenant", name))
				.block(Duration.ofMinutes(1));
		}

		static boolean isFree(ApplicationContext instance, String name) {
			return CompletableFuture.supplyAsync(() -> {
				tenant.set(name.equals(DEFAULT) ? null : name);
				return blocking(instance).tryExecute(REQUEST, (lease) -> true).isPresent();
			}, (task) -> new Thread(task).start()).join();
		}

		static LockTemplate blocking(ApplicationContext instance) {
			return instance.getBean(LockTemplate.class);
		}

		static String reports(ApplicationContext instance) {
			return LockMistakes.of(instance).listWithSuspected().toString();
		}

	}

	abstract static class SqlContract extends Contract {

		final Map<Object, DataSource> databases = new ConcurrentHashMap<>();

		abstract DataSource router();

		@BeforeEach
		void createDatabases() {
			for (String name : List.of(DEFAULT, "a", "b")) {
				DataSource database = new DriverManagerDataSource(
						"jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
				new JdbcTemplate(database).execute(LockTables.DEFAULT.in("H2", "2.4").createStatement("lock"));
				this.databases.put(name, database);
			}
		}

		@Override
		ApplicationContextRunner withStore(ApplicationContextRunner application) {
			return application.withBean(DataSource.class, this::router)
				.withPropertyValues("lock.tables.initialize=never");
		}

		@Test
		void tenantWithoutTheTableKeepsItsLockInTheDefaultDatabase() {
			new JdbcTemplate(this.databases.get("a")).execute("DROP TABLE lock_entry");
			propagate(true);
			run((one, other) -> {
				assertThat(reactive(other, "a", REQUEST, () -> isFree(one, DEFAULT))).isFalse();
				assertThat(reports(other)).contains("default database", "has the table");
				assertThat(reactive(other, "a", REQUEST, () -> reactive(one, "a", REQUEST, () -> true) == null))
					.isTrue();
				assertThat(isFree(one, DEFAULT)).isTrue();
			});
		}

		@Test
		void entryOfATenantWithoutTheTableIsRenewed() {
			new JdbcTemplate(this.databases.get("a")).execute("DROP TABLE lock_entry");
			propagate(true);
			run((one, other) -> assertThat(reactive(other, "a", REQUEST.withTtl(Duration.ofSeconds(3)), () -> {
				await().until(() -> blocking(other).locks().get(0).renewals() > 4);
				return isFree(one, DEFAULT);
			})).isFalse());
		}

		@Test
		void defaultDatabaseNeedsTheTableOnlyForATenantWithoutIt() {
			new JdbcTemplate(this.databases.get(DEFAULT)).execute("DROP TABLE lock_entry");
			new JdbcTemplate(this.databases.get("b")).execute("DROP TABLE lock_entry");
			propagate(true);
			run((one, other) -> {
				assertThat(reactive(other, "a", REQUEST, () -> isFree(one, "a"))).isFalse();
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> reactive(other, "b", REQUEST, () -> true))
					.withMessageContaining("lock_entry");
			});
		}

		@Test
		void readerHoldsTheDatabaseOfItsTenant() {
			propagate(true);
			run((one, other) -> {
				assertThat(
						reactive(other, "a", REQUEST.withShared(true), () -> isFree(one, "a") || !isFree(one, DEFAULT)))
					.isFalse();
				assertThat(isFree(one, "a") && isFree(one, DEFAULT)).isTrue();
			});
		}

	}

	@Nested
	@UsesServer("h2")
	class SpringRouter extends SqlContract {

		@Override
		DataSource router() {
			AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
				@Override
				protected Object determineCurrentLookupKey() {
					return current();
				}
			};
			router.setTargetDataSources(new HashMap<>(this.databases));
			return router;
		}

		@Test
		void tenantWithAPoolOfItsOwnForTheDefaultDatabaseHasOneEntry() {
			this.databases.put("a",
					new DriverManagerDataSource(((DriverManagerDataSource) this.databases.get(DEFAULT)).getUrl()));
			propagate(true);
			run((one,
					other) -> assertThat(
							reactive(other, "a", REQUEST.withMode(LockMode.CORRECTNESS), () -> isFree(one, "a")))
						.isFalse());
		}

	}

	@Nested
	@UsesServer("h2")
	class UnknownRouter extends SqlContract {

		@Override
		boolean isKnownRouter() {
			return false;
		}

		@Override
		DataSource router() {
			return new DelegatingDataSource(this.databases.get(DEFAULT)) {
				@Override
				public DataSource getTargetDataSource() {
					return UnknownRouter.this.databases.get(current());
				}

				@Override
				public void afterPropertiesSet() {
				}
			};
		}

	}

	@Nested
	@UsesServer("h2")
	class Faults {

		private final SqlContract tenants = new SpringRouter();

		@BeforeEach
		void prepare() {
			this.tenants.createDatabases();
			Contract.propagate(true);
		}

		@AfterEach
		void end() {
			this.tenants.endPropagation();
		}

		@Test
		void lostResponseOfTheDefaultDatabaseLeavesNoEntry() {
			new JdbcTemplate(this.tenants.databases.get("a")).execute("DROP TABLE lock_entry");
			AtomicBoolean lost = new AtomicBoolean();
			this.tenants.databases.compute(DEFAULT,
					(name, database) -> (DataSource) losingOneResponse(database, DataSource.class, lost));
			this.tenants.run((one, other) -> {
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> Contract.reactive(other, "a", REQUEST, () -> true));
				assertThat(lost).isTrue();
				await().until(() -> Contract.isFree(one, DEFAULT));
			});
		}

		@Test
		void tenantThatRenewalsCannotReachKeepsItsLockInTheDefaultDatabase() {
			DataSource opaque = new AbstractDataSource() {
				@Override
				public Connection getConnection() throws SQLException {
					return Faults.this.tenants.databases.get(Faults.this.tenants.current()).getConnection();
				}

				@Override
				public Connection getConnection(String user, String password) throws SQLException {
					return getConnection();
				}
			};
			new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
				.withBean(DataSource.class, () -> opaque)
				.withPropertyValues(LongTtl.PROPERTY, "lock.on-mistake=fail", "lock.jdbc.timeout=1m",
						"lock.intended.shared-pool=jdbc")
				.run((context) -> {
					for (int i = 0; i < 2; i++) {
						assertThat(Contract.reactive(context, "a", REQUEST.withMode(LockMode.CORRECTNESS), () -> true))
							.isTrue();
					}
					assertThat(Contract.reports(context)).contains("default database");
				});
		}

		private Object losingOneResponse(Object target, Class<?> type, AtomicBoolean lost) {
			return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { type },
					(proxy, method, arguments) -> {
						Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
						if (method.getName().startsWith("execute") && target.toString().contains("MERGE")
								&& !lost.getAndSet(true)) {
							throw new SQLException("The connection broke", "08S01");
						}
						return method.getName().matches("getConnection|prepareStatement")
								? losingOneResponse(result, method.getReturnType(), lost) : result;
					});
		}

	}

	@Nested
	@UsesServer("mongodb")
	class Mongo extends Contract {

		private final Map<String, MongoDatabaseFactory> databases = new ConcurrentHashMap<>();

		@Override
		ApplicationContextRunner withStore(ApplicationContextRunner application) {
			MongoDatabaseFactory router = (MongoDatabaseFactory) Proxy.newProxyInstance(getClass().getClassLoader(),
					new Class<?>[] { MongoDatabaseFactory.class },
					(proxy, method, arguments) -> method.invoke((method.getDeclaringClass() == Object.class) ? this
							: this.databases.computeIfAbsent(current(), (name) -> MongoServer.shared().newDatabase()),
							arguments));
			return application.withBean(MongoDatabaseFactory.class, () -> router)
				.withPropertyValues("lock.mongodb.timeout=1m");
		}

	}

}
