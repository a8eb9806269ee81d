package org.lockspring.shedlock;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

import javax.sql.DataSource;

import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.autoconfigure.LockAdapterAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.integration.IntegrationLockRegistry;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.OwnTables;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** What the start checks for the adapters of ShedLock and Spring Integration. */
@Tag("slow")
@UsesServer("h2")
class AdapterStartTests {

	private final ApplicationContextRunner withoutStore = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class, LockAdapterAutoConfiguration.class))
		.withPropertyValues("spring.application.name=server");

	private final ApplicationContextRunner withTables = this.withoutStore.withConfiguration(AutoConfigurations
		.of(DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class));

	private final ApplicationContextRunner withoutTables = this.withTables
		.withPropertyValues("lock.tables.initialize=never");

	@ParameterizedTest
	@EnumSource
	void missingTableStopsTheStart(Use use) {
		use.in(this.withoutTables)
			.run((context) -> assertThat(context).getFailure()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContainingAll("lock_entry", "CREATE TABLE"));
	}

	@ParameterizedTest
	@ValueSource(classes = { TableFromRunner.class, TableFromListener.class })
	void applicationMayCreateTheTableUntilItIsReady(Class<?> creator) {
		try (ConfigurableApplicationContext context = launch(Scheduled.class, Aggregator.class, creator)) {
			context.getBean(LockProvider.class)
				.lock(new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO))
				.orElseThrow()
				.unlock();
		}
	}

	@Test
	void tableThatNobodyCreatesStopsTheLaunch() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> launch(Scheduled.class))
			.withMessageContainingAll("ShedLockProvider", "lock_entry", "CREATE TABLE");
	}

	@Test
	void annotatedMethodNeedsItsTableBeforeTheRunners() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> launch(Scheduled.class, Annotated.class, TableFromRunner.class))
			.withMessageContainingAll("Annotated", "lock_entry");
	}

	@ParameterizedTest
	@EnumSource
	void missingStoreStopsTheStart(Use use) {
		use.in(this.withoutStore)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("there is no lock backend"));
	}

	@Test
	void correctnessNeedsTheFenceTableAndAStore() {
		ApplicationContextRunner fenced = this.withTables.withUserConfiguration(Fenced.class);
		fenced.withInitializer(OwnTables.only("lock"))
			.run((context) -> assertThat(context).getFailure().hasMessageContainingAll("lock_fence", "provider"));
		fenced.withPropertyValues("lock.correctness.backend=transaction")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("it is 'transaction'"));
	}

	@ParameterizedTest
	@EnumSource
	void adapterNeedsNoNamespace(Use use) {
		use.in(this.withTables).run((context) -> {
			assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
			assertThat(context.getBean(LockAssumptions.class).modes()).containsExactly(LockMode.EFFICIENCY);
		});
	}

	@Test
	void adaptersThatDoNotUseTheStoresNeedNothing() {
		this.withoutTables.run((context) -> {
			assertThat(context).hasSingleBean(ShedLockProvider.class).hasSingleBean(IntegrationLockRegistry.class);
			assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
		});
		this.withoutTables.withUserConfiguration(Scheduled.class)
			.withBean(ShedLockProvider.class,
					() -> new ShedLockProvider(new LockTemplate(new MemoryLockBackend(), new LockSettings("own")),
							LockMode.EFFICIENCY))
			.run((context) -> assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty());
	}

	private static ConfigurableApplicationContext launch(Class<?>... sources) {
		return new SpringApplicationBuilder(sources).sources(Launched.class)
			.web(WebApplicationType.NONE)
			.properties("spring.main.banner-mode=off", "lock.namespace=server", "lock.tables.initialize=never")
			.run();
	}

	private static void createTable(DataSource database) {
		new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-lock-h2.sql"))
			.execute(database);
	}

	enum Use {

		SHEDLOCK, SHEDLOCK_BESIDE_THE_FORMER_PROVIDER, INTEGRATION;

		ApplicationContextRunner in(ApplicationContextRunner application) {
			return switch (this) {
				case SHEDLOCK -> application.withUserConfiguration(Scheduled.class);
				case SHEDLOCK_BESIDE_THE_FORMER_PROVIDER ->
					application.withPropertyValues("lock.shedlock.compatible=true")
						.withBean(LockProvider.class, () -> (configuration) -> Optional.empty());
				case INTEGRATION -> application.withBean(Aggregator.class);
			};
		}

	}

	@EnableSchedulerLock(defaultLockAtMostFor = "1m")
	static class Scheduled {

	}

	@ImportAutoConfiguration({ LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
			LockFencingAutoConfiguration.class, LockAdapterAutoConfiguration.class, DataSourceAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class })
	static class Launched {

	}

	record TableFromRunner(DataSource database) implements CommandLineRunner {

		@Override
		public void run(String... args) {
			createTable(this.database);
		}

	}

	record TableFromListener(DataSource database) {

		@EventListener(ApplicationReadyEvent.class)
		void create() {
			createTable(this.database);
		}

	}

	static class Annotated {

		@DistributedLock(key = "job")
		public void run() {
		}

	}

	static class Fenced {

		@Bean
		LockProvider provider(LockTemplate template) {
			return new ShedLockProvider(template, LockMode.CORRECTNESS);
		}

	}

	@SuppressWarnings("rawtypes") // Spring Integration 6 has no type parameter
	record Aggregator(LockRegistry registry) {
	}

}
