package org.lockspring.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import org.lockspring.core.LockTemplate;
import org.redisson.api.RedissonClient;

import org.springframework.boot.WebApplicationType;
import org.springframework.context.ApplicationContext;

/**
 * One instance of each application and client that the {@link Features} need. All sites
 * use the same servers and names, so they exclude each other. Everything starts at its
 * first use, and ends with the process.
 */
final class Site {

	/** The ttl of locks that stay for the whole run. */
	static final Duration LONG = Duration.ofHours(10);

	private final Role role;

	private final Map<Object, Object> started = new HashMap<>();

	private final Map<Server, Integer> ports;

	Site(Role role, Map<Server, Integer> ports) {
		this.role = role;
		this.ports = ports;
	}

	Role role() {
		return this.role;
	}

	/** Return whether this site takes the locks that the measured ones find busy. */
	boolean isRival() {
		return this.role == Role.RIVAL;
	}

	int port(Server server) {
		int port = Objects.requireNonNull(this.ports.get(server));
		return (this.role == Role.DELAYED) ? shared(server, DelayProxy.class, () -> delay(port)).port() : port;
	}

	private static DelayProxy delay(int port) {
		try {
			return new DelayProxy(port, Duration.ofMillis(1));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** Return the application that has these sources and properties. */
	ApplicationContext application(List<Class<?>> sources, String... properties) {
		return shared(List.of(sources, List.of(properties)), ApplicationContext.class,
				() -> OurLocks.application(sources.get(0), port(Server.REDIS), Contestants.TTL)
					.sources(sources.toArray(Class<?>[]::new))
					.web(sources.contains(Submissions.Web.class) ? WebApplicationType.SERVLET : WebApplicationType.NONE)
					.properties("lock.wait-time=0", "lock.efficiency.backend=redis", "lock.correctness.backend=redis",
							"lock.intended.key-in-two-stores=*", "lock.intended.no-guard=*")
					.properties("server.address=127.0.0.1", "server.port=0")
					.properties(properties)
					.run());
	}

	/** Return a bean of the application that has only Redis and the starter. */
	<T> T bean(Class<T> type) {
		return application(List.of(LockingApplication.class, LockedCalls.Skipping.class)).getBean(type);
	}

	LockTemplate locks() {
		return bean(LockTemplate.class);
	}

	RedissonClient redisson() {
		return shared(Redisson.class, Redisson.class, () -> new Redisson(port(Server.REDIS), Contestants.TTL, false))
			.client();
	}

	/** Return Redisson's fastest lock for these keys. */
	Operation redisson(List<String> keys) {
		RedissonClient client = redisson();
		List<Object> values = List.copyOf(keys);
		return Operation.leased(() -> (keys.size() == 1) ? client.getLock(keys.get(0))
				: client.getMultiLock("group:" + keys.get(0), values));
	}

	static String redissonLock(int keys) {
		return (keys == 1) ? "Redisson `RLock`" : "Redisson `getMultiLock(group, values)`";
	}

	private <T> T shared(Object key, Class<T> type, Supplier<T> start) {
		// One start may need another one, which computeIfAbsent does not allow
		Object value = this.started.get(key);
		if (value == null) {
			value = start.get();
			this.started.put(key, value);
		}
		return type.cast(value);
	}

	enum Role {

		RIVAL, DIRECT, DELAYED

	}

	enum Server {

		REDIS, POSTGRESQL, MYSQL, MONGODB

	}

}
