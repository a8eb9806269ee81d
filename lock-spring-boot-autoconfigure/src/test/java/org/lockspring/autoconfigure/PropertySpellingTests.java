package org.lockspring.autoconfigure;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;

import static org.assertj.core.api.Assertions.assertThat;

/** Conditions agree with the binder, and lists of addresses tolerate how people type. */
@Tag("extended")
@UsesServer("h2")
class PropertySpellingTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
				LocalLockAutoConfiguration.class, LockFencingAutoConfiguration.class,
				LockAdapterAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID())
		.withBean(LockProvider.class, () -> (configuration) -> Optional.empty());

	/** Unlike {@code withPropertyValues}, this keeps blanks. */
	private ApplicationContextRunner with(String name, String value) {
		return this.runner.withInitializer((context) -> context.getEnvironment()
			.getPropertySources()
			.addFirst(new MapPropertySource("typed", Map.of(name, value))));
	}

	private Set<String> beans(String name, String value) {
		Set<String> names = new TreeSet<>();
		with(name, value).run((context) -> names.addAll(Arrays.asList(context.getBeanDefinitionNames())));
		return names;
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			lock.shedlock.compatible, yes, distributedLockShedLockPostProcessor, true
			lock.shedlock.compatible, 'TRUE ', distributedLockShedLockPostProcessor, true
			lock.shedlock.compatible, off, distributedLockShedLockPostProcessor, false
			lock.fencing.heal, 1, distributedLockLostCounterRepair, true
			lock.enabled, on, distributedLockJdbcBackend, true
			lock.enabled, no, distributedLockLocalBackend, true
			lock.enabled, 'false ', distributedLockJdbcBackend, false
			lock.correctness.backend, ' Transaction ', distributedLockTransactionLocks, true
			lock.correctness.backend, 'transaction ', distributedLockJdbcFencingGuard, false
			lock.correctness.backend, 'Memory ', distributedLockMemoryBackend, true
			lock.zookeeper.connectString, false, distributedLockCuratorFramework, false
			""")
	void conditionAcceptsWhatTheBinderAccepts(String name, String value, String bean, boolean expected) {
		assertThat(beans(name, value).contains(bean)).isEqualTo(expected);
	}

	@Test
	void misspelledBackendIsStillAFailureOfTheBinder() {
		with("lock.correctness.backend", "reddis").run((context) -> assertThat(context).getFailure()
			.hasStackTraceContaining("Failed to bind properties under 'lock.correctness.backend'"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "a:1,b:2,", " a:1 , b:2 ", "a:1,,b:2", ",a:1, ,b:2,\n", "a:1,\u00a0b:2" })
	void listIgnoresBlanksAndEmptyElements(String typed) {
		LockProperties properties = bind(Map.of("lock.redlock.nodes", typed, "lock.etcd.endpoints", typed,
				"lock.fencing.http.hosts", typed, "lock.zookeeper.connect-string", typed));
		assertThat(List.of(properties.redlock().nodes(), properties.etcd().endpoints(),
				properties.fencing().http().hosts()))
			.containsOnly(List.of("a:1", "b:2"));
		assertThat(properties.zookeeper().connectString()).isEqualTo("a:1,b:2");
	}

	@Test
	void yamlListKeepsOnlyTheCommasInsideAnElement() {
		assertThat(bind(Map.of("lock.redlock.nodes[0]", "redis://:x,y@a:1, ", "lock.redlock.nodes[1]", "",
				"lock.redlock.nodes[2]", " redis://b:2"))
			.redlock()
			.nodes()).containsExactly("redis://:x,y@a:1", "redis://b:2");
	}

	@Test
	void connectStringKeepsItsPath() {
		assertThat(bind(Map.of("lock.zookeeper.connect-string", "a:1, b:2, /apps/orders ")).zookeeper().connectString())
			.isEqualTo("a:1,b:2/apps/orders");
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.etcd.endpoints", "lock.zookeeper.connect-string", "lock.redlock.nodes" })
	void listWithoutAServerDoesNotFallBackToAnotherStore(String name) {
		with(name, " , ").run((context) -> assertThat(context).getFailure()
			.rootCause()
			.isInstanceOf(InvalidLockDefinitionException.class)
			.hasMessageContaining(name));
	}

	private static LockProperties bind(Map<String, String> properties) {
		return new Binder(new MapConfigurationPropertySource(properties)).bindOrCreate("lock", LockProperties.class);
	}

}
