package org.lockspring.autoconfigure;

import java.io.IOException;
import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockRequest;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.core.LockTemplate;
import org.lockspring.leader.LeaderElection;
import org.lockspring.leader.LeadershipGrantedEvent;
import org.lockspring.testing.Examples;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Runs the leaders of docs/guide/jobs.md and docs/reference/jobs.md. */
@ExtendWith(OutputCaptureExtension.class)
class LeaderGuideTests {

	@Test
	void leaderAsksForOrdersAndReceivesThem(CapturedOutput output) {
		new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=memory")
			.withUserConfiguration(Scheduling.class, Elections.class, OrderImport.class)
			.run((context) -> {
				await().untilAsserted(
						() -> assertThat(output).contains("Asking the partner", "Waiting for the next order"));
				assertThat(context).hasSingleBean(LeaderElection.class);
			});
		// The end of the application interrupts the listener
		assertThat(output).contains("no longer leads 'orders'").doesNotContain("InterruptedException");
	}

	@Test
	void codeIsThatOfTheGuide() throws IOException {
		Examples.requireIn(LeaderGuideTests.class, "guide/jobs.md", "Run work on a leader");
		Examples.requireIn(LeaderGuideTests.class, "reference/jobs.md", "A leader in code");
	}

	@Configuration(proxyBeanMethods = false)
	@EnableScheduling
	static class Scheduling {

	}

	@Configuration(proxyBeanMethods = false)
	static class Elections {

		@Bean
		LeaderElection orderLeader(LockTemplate locks, ApplicationEventPublisher events) {
			return new LeaderElection(LockRequest.of("orders").withTtl(Duration.ofSeconds(10)), locks, events);
		}

	}

	@Component
	static class OrderImport {

		private static final Logger logger = LoggerFactory.getLogger(OrderImport.class);

		@Scheduled(fixedRate = 1000)
		@LeaderOnly("orders")
		public void askForOrders() {
			logger.info("Asking the partner for new orders");
		}

		@EventListener(condition = "#event.name() == 'orders'")
		public void receiveOrders(LeadershipGrantedEvent event) throws InterruptedException {
			while (true) {
				logger.info("Waiting for the next order of the stream");
				Thread.sleep(1000);
			}
		}

	}

}
