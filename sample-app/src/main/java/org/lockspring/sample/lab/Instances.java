package org.lockspring.sample.lab;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.lockspring.sample.embedded.EmbeddedRedis;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/**
 * Starts instances that use the same database and the same locks as this application.
 */
@Component
class Instances {

	/** The time to live of the locks in the experiments. */
	static final Duration TTL = Duration.ofSeconds(2);

	private final Map<String, Object> properties = new HashMap<>();

	Instances(Environment environment, ObjectProvider<EmbeddedRedis> embeddedRedis) {
		for (String shared : List.of("lock", "spring.datasource", "spring.data.redis")) {
			Binder.get(environment)
				.bind(shared, Bindable.mapOf(String.class, String.class))
				.ifBound((values) -> values.forEach((name, value) -> this.properties.put(shared + "." + name, value)));
		}
		embeddedRedis.ifAvailable((redis) -> this.properties.putAll(redis.properties()));
		this.properties
			.putAll(Map.of("lock.ttl", TTL.toMillis() + "ms", "lock.wait-time", "30s", "logging.level.root", "error"));
		if (RunningInstance.WINDOWS) {
			// The process cannot be stopped there, and must not renew its lock either
			this.properties.put("lock.renewal.max-hold", TTL.toMillis() + "ms");
		}
	}

	/**
	 * Return why no instance can be started; {@code null} if it can.
	 */
	@Nullable String unavailable() {
		return String.valueOf(this.properties.get("spring.datasource.url")).startsWith("jdbc:h2:mem:")
				? "The database exists only in the memory of this process. Set spring.datasource.url to one that "
						+ "several processes can use"
				: null;
	}

	/**
	 * Start an instance.
	 * @param lane its place in the picture, and the name under which others see its locks
	 * @param changes properties that differ from those of this application
	 */
	RunningInstance start(Run run, Lane lane, Map<String, ?> changes) throws IOException {
		Map<String, Object> all = new HashMap<>(this.properties);
		all.put("lock.instance-name", lane.name());
		all.putAll(changes);
		return new RunningInstance(run, lane, all);
	}

}
