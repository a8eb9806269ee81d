package org.lockspring.benchmarks;

import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The same application as {@link StarterApplication}, with ShedLock. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableSchedulerLock(defaultLockAtMostFor = "30s")
class ShedLockApplication {

	public static void main(String[] args) {
		FirstTransaction.run(ShedLockApplication.class, args,
				(context) -> context.getBean("job", Runnable.class).run());
	}

	@Bean
	LockProvider lockProvider(RedisConnectionFactory connections) {
		return new RedisLockProvider.Builder(connections).safeUpdate(true).build();
	}

	@Bean
	Runnable job(JdbcTemplate jdbc) {
		return new Job(jdbc);
	}

	static class Job implements Runnable {

		private final JdbcTemplate jdbc;

		Job(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@Override
		@Transactional
		@SchedulerLock(name = "job")
		public void run() {
			LockAssert.assertLocked();
			FirstTransaction.count(this.jdbc);
		}

	}

}
