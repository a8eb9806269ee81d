package org.lockspring.testing;

import java.util.regex.Pattern;

import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;

/**
 * Spring Boot 3 configures every library of the tests that it finds. This leaves out
 * those whose module of Spring Boot 4 is no dependency. It also leaves out the brokers
 * and Spring Modulith, whose tests name these auto-configurations themselves.
 */
class UnusedAutoConfigurations implements AutoConfigurationImportFilter {

	private static final Pattern UNUSED = Pattern
		.compile("org[.]springframework[.]boot[.](actuate[.]|test[.])?autoconfigure[.]"
				+ "(.*[.])?(amqp|batch|flyway|integration|jdbc[.]JdbcRepo|jms|jooq|kafka|liquibase|mongo|r2dbc|security|validation).*"
				+ "|org[.]springframework[.](boot[.](amqp|jms|kafka|rabbitmq)|modulith)[.].*");

	@Override
	public boolean[] match(String[] names, AutoConfigurationMetadata metadata) {
		boolean[] used = new boolean[names.length];
		for (int i = 0; i < names.length; i++) {
			used[i] = names[i] != null && !UNUSED.matcher(names[i]).matches();
		}
		return used;
	}

}
