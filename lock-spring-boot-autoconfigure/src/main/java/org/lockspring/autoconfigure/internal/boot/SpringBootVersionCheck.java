package org.lockspring.autoconfigure.internal.boot;

import org.lockspring.InvalidLockDefinitionException;

import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Stops an application whose Spring Boot is too old, before an auto-configuration fails
 * with a {@link NoClassDefFoundError}. May use only types that older versions have too.
 */
class SpringBootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

	@Override
	public void initialize(ConfigurableApplicationContext context) {
		check(BootVersion.current().name());
	}

	static void check(String version) {
		if (!new BootVersion(version).isAtLeast(3, 4)) {
			throw new InvalidLockDefinitionException("lock-spring-boot-starter",
					"it requires Spring Boot 3.4 or later, but the application runs on Spring Boot " + version,
					"Upgrade Spring Boot, or remove the starter");
		}
	}

}
