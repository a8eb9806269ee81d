package org.lockspring.autoconfigure;

import org.lockspring.InvalidLockDefinitionException;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Stops an application whose Spring Boot is too old, before an auto-configuration fails
 * with a {@link NoClassDefFoundError}. May use only types that older versions have too.
 */
class SpringBootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

	@Override
	public void initialize(ConfigurableApplicationContext context) {
		check(SpringBootVersion.getVersion());
	}

	static void check(String version) {
		if (version.matches("[1-3]\\..*")) {
			throw new InvalidLockDefinitionException("lock-spring-boot-starter",
					"it requires Spring Boot 4, but the application runs on Spring Boot " + version,
					"Upgrade to Spring Boot 4.0 or later, or remove the starter");
		}
	}

}
