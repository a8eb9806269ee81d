package org.lockspring.redis;

import java.time.Duration;
import java.util.Properties;

import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/** Warns before the counters of old keys have filled Redis. */
final class RedisMemory {

	private static final Duration SHORT_RETENTION = Duration.ofHours(1);

	private static final double NEARLY_FULL = 0.75;

	private static final String USED = "used_memory";

	private RedisMemory() {
	}

	/** Check the response to {@code INFO}, whose names begin with a node in a Cluster. */
	static void check(Properties info, Duration retention, Reporter reporter) {
		if (retention.compareTo(SHORT_RETENTION) > 0 && info.stringPropertyNames()
			.stream()
			.anyMatch((name) -> name.endsWith(USED) && isNearlyFull(info, name.replace(USED, "")))) {
			reporter.warn(Risk.REDIS_MEMORY, "Redis",
					("it uses over three quarters of its memory, and each CORRECTNESS key leaves a counter there for %d h. "
							+ "A full Redis refuses locks, or evicts other keys")
						.formatted(retention.toHours()),
					"Set lock.redis.fence-retention=1h, or give Redis more memory");
		}
	}

	private static boolean isNearlyFull(Properties info, String node) {
		long configured = bytes(info, node + "maxmemory");
		long limit = (configured > 0) ? configured : bytes(info, node + "total_system_memory");
		return limit > 0 && bytes(info, node + USED) > NEARLY_FULL * limit;
	}

	private static long bytes(Properties info, String name) {
		String value = info.getProperty(name, "");
		return value.matches("\\d{1,18}") ? Long.parseLong(value) : 0;
	}

}
