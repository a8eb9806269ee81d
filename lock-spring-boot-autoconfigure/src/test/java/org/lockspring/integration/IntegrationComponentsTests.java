package org.lockspring.integration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockAdapterAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.handler.advice.LockRequestHandlerAdvice;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.redis.store.RedisMessageStore;
import org.springframework.integration.support.MessageBuilder;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.MessagingException;
import org.springframework.messaging.support.GenericMessage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/**
 * Components of Spring Integration in two instances of one application, which share only
 * the store of the locks.
 */
@Tag("extended")
@UsesServer({ "redis", "h2" })
class IntegrationComponentsTests {

	/** Locks without limits of their own end soon. */
	private static final String[] BRIEF = { "lock.ttl=100ms", "lock.renewal.max-hold=100ms" };

	@ParameterizedTest
	@EnumSource
	void instancesDoNotHandleRequestsAtTheSameTime(Store store) {
		assumeFalse(SpringBootVersion.getVersion().startsWith("3.4."), "its Spring Integration has no such advice");
		try (ConfigurableApplicationContext one = store.start(); ConfigurableApplicationContext two = store.start()) {
			send(one, () -> assertThatExceptionOfType(MessagingException.class).isThrownBy(() -> send(two, () -> {
			})).withCauseInstanceOf(TimeoutException.class));
			boolean[] handled = new boolean[1];
			// The release may still be on its way
			await().ignoreExceptionsInstanceOf(MessagingException.class).pollInSameThread().until(() -> {
				send(two, () -> handled[0] = true);
				return handled[0];
			});
		}
	}

	/**
	 * Both instances receive parts of the same groups at once, and share the groups in
	 * Redis. Their store reads, changes and writes a group, and would lose parts.
	 */
	@Test
	void aggregatorsReleaseEachGroupOnce() throws Exception {
		ExecutorService threads = Executors.newFixedThreadPool(8);
		try (ConfigurableApplicationContext one = Store.REDIS.start();
				ConfigurableApplicationContext two = Store.REDIS.start()) {
			List<Callable<Boolean>> parts = new ArrayList<>();
			for (int i = 0; i < 80; i++) {
				Message<Integer> part = MessageBuilder.withPayload(i)
					.setCorrelationId(i / 4)
					.setSequenceNumber(i % 4 + 1)
					.setSequenceSize(4)
					.build();
				MessageChannel channel = ((i % 2 == 0) ? one : two).getBean("parts.input", MessageChannel.class);
				parts.add(() -> channel.send(part));
			}
			for (Future<Boolean> sent : threads.invokeAll(parts)) {
				sent.get();
			}
			assertThat(Stream.of(one, two).flatMap((instance) -> instance.getBean(Groups.class).released.stream()))
				.hasSize(20)
				.allSatisfy((group) -> assertThat(group).hasSize(4))
				.flatExtracting((group) -> group)
				.doesNotHaveDuplicates();
		}
		finally {
			threads.shutdownNow();
		}
	}

	private static void send(ConfigurableApplicationContext instance, Runnable request) {
		instance.getBean("requests.input", MessageChannel.class).send(new GenericMessage<>(request));
	}

	/**
	 * The leader shows no sign of life here. Its lock would end if a limit for the
	 * renewal applied.
	 */
	@ParameterizedTest
	@EnumSource
	void leaderLeadsUntilItsInstanceEnds(Store store) {
		try (ConfigurableApplicationContext two = store.start(BRIEF)) {
			LockRegistryLeaderInitiator successor;
			try (ConfigurableApplicationContext one = store.start(BRIEF)) {
				LockRegistryLeaderInitiator leader = candidate(one);
				await().until(() -> leader.getContext().isLeader());
				successor = candidate(two);
				await().until(
						() -> one.getBean(LockTemplate.class).locks().stream().anyMatch((lock) -> lock.renewals() > 0));
				assertThat(leader.getContext().isLeader()).isTrue();
				assertThat(successor.getContext().isLeader()).isFalse();
				leader.destroy();
			}
			await().until(() -> successor.getContext().isLeader());
			successor.destroy();
		}
	}

	private static LockRegistryLeaderInitiator candidate(ConfigurableApplicationContext instance) {
		LockRegistryLeaderInitiator candidate = new LockRegistryLeaderInitiator(
				new IntegrationLockRegistry(instance.getBean(LockTemplate.class), LockMode.EFFICIENCY,
						Duration.ofSeconds(4)),
				new DefaultCandidate(instance.getId(), "leader"));
		candidate.setHeartBeatMillis(Duration.ofMinutes(1).toMillis());
		candidate.start();
		return candidate;
	}

	enum Store {

		REDIS("spring.data.redis.port=" + RedisServer.shared().port()),

		JDBC("spring.datasource.url=jdbc:h2:mem:integration;DB_CLOSE_DELAY=-1");

		private final String connection;

		Store(String connection) {
			this.connection = connection;
		}

		ConfigurableApplicationContext start(String... properties) {
			return new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
				.logStartupInfo(false)
				.properties("spring.application.name=app", "lock.efficiency.backend=" + name(),
						"lock.correctness.backend=" + name(), this.connection, LongTtl.PROPERTY)
				.properties(properties)
				.run();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableIntegration
	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, DataSourceAutoConfiguration.class,
			LockAutoConfiguration.class, LockAdapterAutoConfiguration.class })
	static class Application {

		/** Since Spring Integration 6.5. */
		@Configuration(proxyBeanMethods = false)
		@ConditionalOnClass(LockRequestHandlerAdvice.class)
		static class Requests {

			@Bean
			LockRequestHandlerAdvice lock(LockRegistry<?> locks) {
				LockRequestHandlerAdvice advice = new LockRequestHandlerAdvice(locks, "account");
				advice.setWaitLockDuration(Duration.ofMillis(50));
				return advice;
			}

			@Bean
			IntegrationFlow requests(LockRequestHandlerAdvice lock) {
				return (flow) -> flow.handle(Runnable.class, (request, headers) -> {
					request.run();
					return null;
				}, (endpoint) -> endpoint.advice(lock));
			}

		}

		@Bean
		Groups groups() {
			return new Groups(new ConcurrentLinkedQueue<>());
		}

		@Bean
		IntegrationFlow parts(LockRegistry<?> locks, RedisConnectionFactory redis, Groups groups) {
			return (flow) -> flow
				.aggregate((aggregator) -> aggregator.lockRegistry(locks)
					.messageStore(new RedisMessageStore(redis))
					.expireGroupsUponCompletion(true))
				.handle(List.class, (group, headers) -> {
					groups.released.add(group);
					return null;
				});
		}

	}

	/** The groups that an instance has released. */
	record Groups(Queue<List<?>> released) {

	}

}
