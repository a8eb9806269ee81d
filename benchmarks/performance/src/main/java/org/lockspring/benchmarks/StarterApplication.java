package org.lockspring.benchmarks;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** An application with the starter and one locked transaction. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class StarterApplication {

	public static void main(String[] args) {
		FirstTransaction.run(StarterApplication.class, args, (context) -> context.getBean("job", Runnable.class).run());
	}

	@Bean
	Runnable job(JdbcTemplate jdbc, Environment environment) {
		return (environment.getRequiredProperty("mode", LockMode.class) == LockMode.EFFICIENCY) ? new EfficientJob(jdbc)
				: new CorrectJob(jdbc);
	}

	static class EfficientJob implements Runnable {

		private final JdbcTemplate jdbc;

		EfficientJob(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@Override
		@Transactional
		@DistributedLock(key = "job")
		public void run() {
			FirstTransaction.count(this.jdbc);
		}

	}

	static class CorrectJob implements Runnable {

		private final JdbcTemplate jdbc;

		CorrectJob(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@Override
		@Transactional
		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS)
		public void run() {
			FirstTransaction.count(this.jdbc);
		}

	}

}
