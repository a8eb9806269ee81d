package org.lockspring.shedlock;

import java.util.Optional;

import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.assumption.LockMistakes;
import org.lockspring.integration.IntegrationLockRegistry;
import org.lockspring.autoconfigure.LockAdapterAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.support.locks.LockRegistry;

import static org.assertj.core.api.Assertions.assertThat;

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
	@EnumSource
	void missingStoreStopsTheStart(Use use) {
		use.in(this.withoutStore)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("there is no lock backend"));
	}

	@Test
	void correctnessNeedsTheFenceTableAndAStore() {
		ApplicationContextRunner fenced = this.withTables.withUserConfiguration(Fenced.class);
		fenced.withPropertyValues("lock.fencing.jdbc.initialize-schema=never")
			.run((context) -> assertThat(context).getFailure().hasMessageContainingAll("lock_fence", "provider"));
		fenced.withPropertyValues("lock.correctness.backend=transaction")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("it is 'transaction'"));
	}

	@ParameterizedTest
	@EnumSource
	void defaultNamespaceIsReportedWithoutFailing(Use use) {
		use.in(this.withTables).withPropertyValues("lock.on-mistake=fail").run((context) -> {
			assertThat(reports(context)).contains("lock.namespace: it is not set", "lock.namespace=server");
			assertThat(context.getBean(LockAssumptions.class).modes()).containsExactly(LockMode.EFFICIENCY);
		});
		use.in(this.withTables)
			.withPropertyValues("lock.namespace=server")
			.run((context) -> assertThat(context.getBean(LockMistakes.class).listWithSuspected()).isEmpty());
	}

	@Test
	void adaptersThatDoNotUseTheStoresNeedNothing() {
		this.withoutTables.run((context) -> {
			assertThat(context).hasSingleBean(ShedLockProvider.class).hasSingleBean(IntegrationLockRegistry.class);
			assertThat(context.getBean(LockMistakes.class).listWithSuspected()).isEmpty();
		});
		this.withoutTables.withUserConfiguration(Scheduled.class)
			.withBean(ShedLockProvider.class,
					() -> new ShedLockProvider(new LockTemplate(new MemoryLockBackend(), new LockSettings("own")),
							LockMode.EFFICIENCY))
			.run((context) -> assertThat(context.getBean(LockMistakes.class).listWithSuspected()).isEmpty());
	}

	private static String reports(ApplicationContext context) {
		return context.getBean(LockMistakes.class).listWithSuspected().toString();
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
