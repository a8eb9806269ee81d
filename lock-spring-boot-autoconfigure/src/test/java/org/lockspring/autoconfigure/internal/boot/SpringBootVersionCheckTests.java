package org.lockspring.autoconfigure.internal.boot;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.context.FilteredClassLoader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** {@code .ci/quick-start} starts a real application on Spring Boot 3. */
class SpringBootVersionCheckTests {

	@ParameterizedTest
	@ValueSource(strings = { "2.7.18", "3.0.0", "3.3.13" })
	void olderVersionIsRefusedByName(String version) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> SpringBootVersionCheck.check(version))
			.withMessageContainingAll("requires Spring Boot 3.4", version);
	}

	@ParameterizedTest
	@ValueSource(strings = { "3.4.0", "3.10.0", "4.0.0", "4.2.0-M1", "10.0.0" })
	void laterVersionIsAccepted(String version) {
		assertThatNoException().isThrownBy(() -> SpringBootVersionCheck.check(version));
	}

	@Test
	void everyApplicationIsChecked() {
		assertThat(new SpringApplication().getInitializers()).hasAtLeastOneElementOfType(SpringBootVersionCheck.class);
	}

	@Test
	void missingModuleForSpringBoot3IsNamed() {
		ClassLoader without = new FilteredClassLoader("org.lockspring.boot3.internal");
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> new BootSpecific.HttpClients().className(new BootVersion("3.5.16"), without))
			.withMessageContainingAll("3.5.16", "lock-spring-boot-3", "lock-spring-boot-starter");
		assertThat(new BootSpecific.HttpClients().className(new BootVersion("4.0.0"), without)).contains(".boot4.");
	}

}
