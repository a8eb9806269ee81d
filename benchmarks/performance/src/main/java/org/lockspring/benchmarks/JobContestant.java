package org.lockspring.benchmarks;

import java.util.function.LongConsumer;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/** One way to protect the row of a whole job. */
interface JobContestant {

	/** Return the name that {@code -Dbenchmarks.contestants} matches. */
	String name();

	String title();

	/** Return whether this contestant represents its backend among waiters. */
	default boolean hasWaiters() {
		return false;
	}

	/**
	 * Start the application.
	 * @param name keeps its locks apart from those of other applications
	 * @param port of a Redis on this machine
	 * @param url of an empty database
	 */
	ConfigurableApplicationContext start(String name, int port, String url);

	/** Return what runs one job on the row with the given id. */
	LongConsumer job(ApplicationContext context);

	/** Prepare an application with the same pool as all others. */
	static SpringApplicationBuilder application(Class<?> configuration, String name, int port, String url) {
		return OurLocks.application(configuration, port, Contestants.TTL)
			.properties("spring.datasource.url=" + url, "spring.application.name=" + name,
					"spring.datasource.hikari.maximum-pool-size=16");
	}

}
