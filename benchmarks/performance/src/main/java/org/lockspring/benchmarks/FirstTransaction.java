package org.lockspring.benchmarks;

import java.lang.management.ManagementFactory;
import java.util.function.Consumer;

import org.springframework.boot.SpringApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** What the applications of {@link StartUp} have in common. */
final class FirstTransaction {

	private FirstTransaction() {
	}

	/**
	 * Start an application and call its locked method. Then tell the time since the
	 * launch of the JVM in ms, and the number of loaded classes.
	 */
	static void run(Class<?> application, String[] args, Consumer<ApplicationContext> call) {
		call.accept(SpringApplication.run(application, args));
		long end = System.currentTimeMillis();
		Jvm.tell((end - ManagementFactory.getRuntimeMXBean().getStartTime()) + " "
				+ ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount());
		Jvm.awaitInput();
	}

	static void count(JdbcTemplate jdbc) {
		jdbc.update("UPDATE starts SET number = number + 1");
	}

}
