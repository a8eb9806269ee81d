package org.lockspring.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.internal.report.Risk;

import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;

/** The declarations of intended risks are looked up only if there may be some. */
@Tag("extended")
class ReporterConfigurationTests {

	@Test
	void noRiskIsLookedUpWithoutADeclaration() {
		List<String> asked = new ArrayList<>();
		assertThat(isIntended(new MapPropertySource("test", Map.of("lock.ttl", "1m")) {

			@Override
			public Object getProperty(String name) {
				asked.add(name);
				return super.getProperty(name);
			}

		})).isFalse();
		assertThat(asked).containsExactly("lock.on-mistake");
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.intended.no-guard", "lock.intended.noGuard", "lock.intended.no-guard[0]" })
	void propertyDeclares(String name) {
		assertThat(isIntended(new MapPropertySource("test", Map.of(name, "job")))).isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "LOCK_INTENDED_NOGUARD", "LOCK_INTENDED_NO_GUARD", "LOCK_INTENDED_NOGUARD_0" })
	void variableDeclares(String name) {
		assertThat(isIntended(new SystemEnvironmentPropertySource("systemEnvironment", Map.of(name, "job")))).isTrue();
	}

	@Test
	void sourceThatCannotListItsNamesDeclares() {
		assertThat(isIntended(new PropertySource<Object>("test") {

			@Override
			public Object getProperty(String name) {
				return name.equals("lock.intended.no-guard") ? "job" : null;
			}

		})).isTrue();
	}

	private static boolean isIntended(PropertySource<?> source) {
		MockEnvironment environment = new MockEnvironment();
		environment.getPropertySources().addFirst(source);
		return ReporterConfiguration.distributedLockReporter(environment).isIntended(Risk.NO_GUARD, List.of("job"));
	}

}
