package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;

/** The commands of {@link RawLettuce}, as a Spring application sends them by hand. */
final class SpringDataRedis implements Contestant {

	private static final RedisScript<Long> RELEASE = RedisScript.of(RawLettuce.RELEASE, Long.class);

	private final LettuceConnectionFactory connections;

	private final StringRedisTemplate redis;

	private final Duration ttl;

	private final AtomicLong owners = new AtomicLong();

	SpringDataRedis(int port, Duration ttl) {
		this.connections = RedisClients.lettuce(port);
		this.redis = new StringRedisTemplate(this.connections);
		this.ttl = ttl;
	}

	@Override
	public void locked(String key, Runnable body) {
		String owner = Long.toString(this.owners.incrementAndGet());
		Contestant.require(Boolean.TRUE.equals(this.redis.opsForValue().setIfAbsent(key, owner, this.ttl)), "busy");
		body.run();
		Contestant.require(Long.valueOf(1).equals(this.redis.execute(RELEASE, List.of(key), owner)), "lost");
	}

	@Override
	public String entry(String key) {
		return key;
	}

	@Override
	public void close() {
		this.connections.destroy();
	}

}
