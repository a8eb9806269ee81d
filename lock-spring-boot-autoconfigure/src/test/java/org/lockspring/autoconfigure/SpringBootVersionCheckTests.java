package org.lockspring.autoconfigure;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;

import org.springframework.boot.SpringApplication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** {@code .ci/quick-start} starts a real application on Spring Boot 3. */
class SpringBootVersionCheckTests {

	@ParameterizedTest
	@ValueSource(strings = { "2.7.18", "3.5.7" })
	void olderVersionIsRefusedByName(String version) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> SpringBootVersionCheck.check(version))
			.withMessageContainingAll("requires Spring Boot 4", version);
	}

	@ParameterizedTest
	@ValueSource(strings = { "4.0.0", "4.2.0-M1", "10.0.0" })
	void laterVersionIsAccepted(String version) {
		assertThatNoException().isThrownBy(() -> SpringBootVersionCheck.check(version));
	}

	@Test
	void everyApplicationIsChecked() {
		assertThat(new SpringApplication().getInitializers()).hasAtLeastOneElementOfType(SpringBootVersionCheck.class);
	}

}
