package org.lockspring.outage;

import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.lockspring.LockLease;
import org.lockspring.LockUnavailableException;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The servers and the instances of one test. */
abstract class OutageFixture {

	private final Deque<AutoCloseable> resources = new ArrayDeque<>();

	final String namespace = "shop-" + UUID.randomUUID();

	@AfterEach
	void closeResources() throws Exception {
		while (!this.resources.isEmpty()) {
			this.resources.pop().close();
		}
	}

	<T extends AutoCloseable> T closeAtTheEnd(T resource) {
		this.resources.push(resource);
		return resource;
	}

	ConfigurableApplicationContext start(List<Class<?>> configurations, String... properties) {
		return closeAtTheEnd(new SpringApplicationBuilder(configurations.toArray(Class<?>[]::new)).sources(Locks.class)
			.web(WebApplicationType.NONE)
			.properties("spring.main.banner-mode=off", "lock.namespace=" + this.namespace,
					"spring.lifecycle.timeout-per-shutdown-phase=2s")
			.properties(properties)
			.run());
	}

	/** Start an instance that reaches the database of its locks on another port. */
	ConfigurableApplicationContext start(DriverManagerDataSource database, int port, String timeout) {
		return start(List.of(Database.class),
				"spring.datasource.url=" + database.getUrl().replace(":" + address(database).getPort(), ":" + port),
				"spring.datasource.username=" + database.getUsername(),
				"spring.datasource.password=" + Objects.toString(database.getPassword(), ""),
				"spring.datasource.hikari.minimum-idle=0", "lock.jdbc.timeout=" + timeout);
	}

	static URI address(DriverManagerDataSource database) {
		return URI.create(database.getUrl().substring("jdbc:".length()));
	}

	String name(String key) {
		return this.namespace + ":{" + key + "}";
	}

	/** Call until a call succeeds, and return how many have failed. */
	static int recover(LockTemplate locks) {
		AtomicInteger calls = new AtomicInteger();
		await().ignoreException(LockUnavailableException.class).until(() -> {
			calls.incrementAndGet();
			return call(locks);
		});
		return calls.get() - 1;
	}

	static boolean call(LockTemplate locks) {
		return locks.execute(UUID.randomUUID().toString(), (lease) -> true);
	}

	/** Use all connections of a pool. */
	static void callConcurrently(LockTemplate locks) {
		CompletableFuture.allOf(Stream.generate(() -> CompletableFuture.runAsync(() -> {
			for (int i = 0; i < 10; i++) {
				call(locks);
			}
		}, new SimpleAsyncTaskExecutor())).limit(8).toArray(CompletableFuture[]::new)).join();
	}

	/** Wait for a renewal of the only lease of an instance. */
	static void assertRenewed(LockTemplate locks, LockLease lease) {
		IntSupplier renewals = () -> locks.locks().stream().mapToInt(LocalLock::renewals).sum();
		int before = renewals.getAsInt();
		await().until(() -> !lease.isValid() || renewals.getAsInt() > before);
		assertThat(lease.isValid()).as("the holder has its lock").isTrue();
	}

	@ImportAutoConfiguration(LockAutoConfiguration.class)
	static class Locks {

	}

	@ImportAutoConfiguration(DataRedisAutoConfiguration.class)
	static class Redis {

	}

	@ImportAutoConfiguration(DataSourceAutoConfiguration.class)
	static class Database {

	}

}
