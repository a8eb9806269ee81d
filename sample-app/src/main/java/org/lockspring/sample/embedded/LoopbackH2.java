package org.lockspring.sample.embedded;

import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Binds the server that H2 starts for {@code AUTO_SERVER=TRUE} to the loopback interface.
 * H2 has only a system property for that, and reads it once. Any process that opens the
 * database can become its server, also an instance in an experiment.
 */
class LoopbackH2 implements EnvironmentPostProcessor {

	@Override
	public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
		System.getProperties().putIfAbsent("h2.bindAddress", "127.0.0.1");
	}

}
