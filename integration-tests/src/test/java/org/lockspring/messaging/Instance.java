package org.lockspring.messaging;

import java.util.List;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/** An instance of the application in {@link ListenerContract}, also as a process. */
final class Instance {

	private static final String AUTO_CONFIGURATIONS = "org[.]lockspring[.].*|.*[.](Aop|DataSource|(Data)?Redis|Kafka|Rabbit|Jms|"
			+ "DataSourceTransactionManager|JdbcTemplate|Transaction)AutoConfiguration";

	private Instance() {
	}

	/** Take the class of the listeners, and then properties. */
	public static void main(String[] arguments) {
		start(List.of(ClassUtils.resolveClassName(arguments[0], null)),
				List.of(arguments).subList(1, arguments.length));
	}

	static ConfigurableApplicationContext start(List<Class<?>> listeners, List<String> properties) {
		return start(listeners, properties, true);
	}

	static ConfigurableApplicationContext start(List<Class<?>> listeners, List<String> properties, boolean starter) {
		Class<?>[] automatic = ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.matches(AUTO_CONFIGURATIONS) && (starter || !name.startsWith("org.lockspring")))
			.map((name) -> ClassUtils.resolveClassName(name, null))
			.toArray(Class<?>[]::new);
		return new SpringApplicationBuilder(Inbox.class, Inbox.Attempts.class)
			.sources(listeners.toArray(Class<?>[]::new))
			.sources(Configurations.getClasses(AutoConfigurations.of(automatic)))
			.web(WebApplicationType.NONE)
			.properties("spring.main.banner-mode=off", "lock.namespace=inbox", "lock.on-mistake=fail",
					"spring.datasource.hikari.maximum-pool-size=12", "spring.datasource.hikari.minimum-idle=1",
					"logging.level.org.apache.kafka=warn")
			.properties(properties.toArray(String[]::new))
			.run();
	}

}
