package org.lockspring.composition;

import java.io.Closeable;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import com.mchange.v2.c3p0.ComboPooledDataSource;
import com.mchange.v2.c3p0.PooledDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.internal.FencedBean;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Beans that cannot have a subclass: c3p0's pool, and a router as Kotlin compiles it. */
@Tag("extended")
@UsesServer({ "h2", "postgresql" })
@ExtendWith(OutputCaptureExtension.class)
class FinalDataSourceTests {

	private static final Class<?>[] LIBRARY = ImportCandidates.load(AutoConfiguration.class, null)
		.getCandidates()
		.stream()
		.filter((name) -> name.startsWith("org.lockspring."))
		.map((name) -> ClassUtils.resolveClassName(name, null))
		.toArray(Class<?>[]::new);

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LIBRARY))
		.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY);

	@Test
	void staleWriteIsRefusedOnC3p0() {
		DriverManagerDataSource database = SqlServers.freshDatabase("postgresql", "lock", "fence");
		ComboPooledDataSource pool = new ComboPooledDataSource();
		pool.setJdbcUrl(database.getUrl());
		pool.setUser(database.getUsername());
		pool.setPassword(database.getPassword());
		this.runner.withBean(DataSource.class, () -> pool)
			.withBean(Annotated.class)
			.withPropertyValues("lock.intended.shared-pool=jdbc")
			.run((context) -> {
				assertStaleWriteIsRefused(context);
				assertThat(context.getBean(PooledDataSource.class).getNumConnectionsDefaultUser()).isPositive();
			});
		assertThatException().isThrownBy(pool::getConnection).withMessageContaining("has been closed");
	}

	@ParameterizedTest
	@ValueSource(classes = { Annotated.class, WithTemplate.class, WithRegistry.class })
	void staleWriteIsRefusedBehindAFinalRouter(Class<?> user) {
		Router router = new Router();
		this.runner.withBean(Router.class, () -> router).withBean(user).run((context) -> {
			assertStaleWriteIsRefused(context);
			assertThat(context.getBean(DataSource.class)).isInstanceOf(Closeable.class);
			assertThat(context.getBean(DataSource.class).unwrap(Router.class)).isSameAs(router);
		});
		assertThat(router.closed).hasValue(1);
	}

	private static void assertStaleWriteIsRefused(BeanFactory context) {
		JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
		jdbc.execute("CREATE TABLE item (id INT)");
		LockTemplate locks = context.getBean(LockTemplate.class);
		LockRequest request = LockRequest.of("valid").withMode(LockMode.CORRECTNESS);
		locks.execute(request, (lease) -> jdbc.update("INSERT INTO item VALUES (1)"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> locks.execute(request.withKey("stale"), (lease) -> {
				context.getBean(FencingGuard.class)
					.claim(lease.name(), new FencingToken(lease.fencingToken().value() + 1));
				return jdbc.update("DELETE FROM item");
			}));
		assertThat(jdbc.queryForList("SELECT id FROM item", Integer.class)).containsExactly(1);
	}

	@Test
	void applicationWithoutLocksKeepsItsBeanUnlessItAsks() {
		ApplicationContextRunner application = this.runner.withBean(Router.class);
		application.withBean(Injected.class).run((context) -> assertThat(context).hasSingleBean(Router.class));
		application.withPropertyValues("lock.fencing.jdbc.auto-commit=true")
			.run((context) -> assertThat(context.getBean(DataSource.class)).isInstanceOf(FencedBean.class));
	}

	@Test
	void propertyKeepsTheBeanOfAnApplicationWithLocks() {
		this.runner.withBean(Router.class)
			.withBean(Annotated.class)
			.withPropertyValues("lock.fencing.jdbc.auto-commit=false")
			.run((context) -> assertThat(context).hasSingleBean(Router.class));
	}

	@ParameterizedTest
	@ValueSource(classes = { Injected.class, InjectedAsSuperclass.class, LookedUp.class, Called.class })
	void startThatNeedsTheClassNamesTheFix(Class<?> user, CapturedOutput output) {
		SpringApplication application = new SpringApplication(Annotated.class, Application.class, user);
		application.setWebApplicationType(WebApplicationType.NONE);
		int before = output.length();
		assertThatException().isThrownBy(() -> application.run("--spring.main.banner-mode=off"));
		assertThat(output.toString().substring(before)).contains("The DataSource 'router' is needed by its class",
				"Remove 'final'", "call unwrap(Router.class)");
	}

	@Test
	void listenerThatTheReplacementLacksStopsTheStart() {
		this.runner.withBean(DataSource.class, Listening::new)
			.withBean(Annotated.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("pull the method up"));
	}

	static final class Listening extends DelegatingDataSource {

		Listening() {
			super(ThreadDataSources.database("lock", "fence"));
		}

		@EventListener(ContextRefreshedEvent.class)
		public void loadTenants() {
		}

	}

	static final class Router extends AbstractRoutingDataSource implements Closeable {

		private final AtomicInteger closed = new AtomicInteger();

		Router() {
			setTargetDataSources(Map.of("tenant", ThreadDataSources.database("lock", "fence")));
		}

		@Override
		protected Object determineCurrentLookupKey() {
			return "tenant";
		}

		@Override
		public void close() {
			this.closed.incrementAndGet();
		}

	}

	static class Annotated {

		@DistributedLock(key = "job")
		public void run() {
		}

	}

	record WithTemplate(LockTemplate locks) {
	}

	record WithRegistry(ObjectProvider<LockRegistry> locks) {
	}

	record Injected(Router router) {
	}

	record InjectedAsSuperclass(AbstractRoutingDataSource router) {
	}

	static class LookedUp {

		@Bean
		Injected injected(DataSource created, BeanFactory beans) {
			return new Injected(beans.getBean(Router.class));
		}

	}

	static class Called {

		@Bean
		Injected injected(Application application) {
			return new Injected(application.router());
		}

	}

	@Configuration
	@ImportAutoConfiguration({ LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
			LockFencingAutoConfiguration.class })
	static class Application {

		@Bean
		Router router() {
			return new Router();
		}

	}

}
