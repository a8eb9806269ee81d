package org.lockspring.redis;

import java.util.Map;
import java.util.Properties;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;

import org.springframework.data.redis.connection.RedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;

/** No server older than the oldest supported one is available, so its INFO is stubbed. */
@Tag("slow")
class RedisVersionTests {

	@Test
	void olderMemberOfAClusterIsReported() {
		Properties info = new Properties();
		info.putAll(Map.of("a:1.redis_version", "6.2.0", "b:1.redis_version", "6.0.20", "c:1.redis_version", "10.0.1"));
		RedisConnectionFactory factory = mock(RedisConnectionFactory.class, RETURNS_DEEP_STUBS);
		given(factory.getConnection().serverCommands().info()).willReturn(info);
		Reporter reporter = new Reporter();
		RedisAssumptions assumptions = new RedisAssumptions(factory, new KeylessCommands(factory), reporter);
		assumptions.check(LockMode.EFFICIENCY);
		assertThat(reporter.reports()).extracting(Report::subject).containsExactly("Redis 6.0");
	}

}
