package org.lockspring.outage;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.TimeoutOptions;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.redis.RedisFencingGuard;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.OverridingClassLoader;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration.LettuceClientConfigurationBuilder;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Lettuce has its default timeout of a minute. A {@link TimeoutException} shows that the
 * library's limit has ended a request, because Lettuce throws its own type.
 */
@Tag("slow")
@UsesServer("redis")
class DefaultTimeoutTests extends LettuceFixture {

	private final RedisServer server = closeAtTheEnd(RedisServer.start());

	private final FaultProxy relay = closeAtTheEnd(FaultProxy.to(this.server));

	private ApplicationContext application() {
		ApplicationContext context = closeAtTheEnd(
				new SpringApplicationBuilder(Redis.class, Locks.class).web(WebApplicationType.NONE)
					.properties("spring.main.banner-mode=off", "spring.application.name=shop",
							"spring.data.redis.port=" + this.relay.port())
					.run());
		closeAtTheEnd(this.relay::heal);
		return context;
	}

	private LettuceConnectionFactory factory(LettuceClientConfigurationBuilder client,
			Consumer<LettuceConnectionFactory> customizer) {
		LettuceConnectionFactory factory = new LettuceConnectionFactory(
				new RedisStandaloneConfiguration("127.0.0.1", this.relay.port()), client.build());
		customizer.accept(factory);
		return started(factory);
	}

	private LettuceConnectionFactory factory(LettuceClientConfigurationBuilder client) {
		return factory(client, (factory) -> {
		});
	}

	private static void assertLimited(Runnable request) {
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(request::run)
			.withRootCauseInstanceOf(TimeoutException.class)
			.matches(LockUnavailableException::isRetryable);
	}

	@Test
	void holderKeepsItsLockWhenItsConnectionGoesSilent() {
		LockTemplate locks = application().getBean(LockTemplate.class);
		recover(locks);
		try (LockLease job = locks.acquireDetached(LockRequest.of("job"))) {
			this.relay.silence();
			assertRenewed(locks, job);
		}
	}

	@Test
	void callToAFrozenServerEndsWhileTheApplicationsCommandWaits() {
		ApplicationContext context = application();
		LockTemplate locks = context.getBean(LockTemplate.class);
		recover(locks);
		this.server.pause();
		closeAtTheEnd(this.server::resume);
		CompletableFuture<Long> own = CompletableFuture.supplyAsync(
				() -> context.getBean(StringRedisTemplate.class).opsForValue().increment("visits"),
				new SimpleAsyncTaskExecutor());
		assertLimited(() -> call(locks));
		assertLimited(() -> call(locks));
		this.server.resume();
		assertThat(own.join()).isOne();
	}

	@Test
	void connectionThatIsOpenedDuringTheOutageDoesNotBlockTheNext() {
		LockTemplate locks = application().getBean(LockTemplate.class);
		recover(locks);
		int before = this.relay.accepted();
		this.relay.blackhole();
		assertLimited(() -> call(locks));
		await().until(() -> this.relay.accepted() > before);
		this.relay.silence();
		assertThat(recover(locks)).isLessThanOrEqualTo(3);
	}

	@Test
	void callersShareTheFirstAttemptAndLeaveItIfItStaysSilent() {
		this.relay.blackhole();
		LockTemplate locks = application().getBean(LockTemplate.class);
		ReactiveLockTemplate reactive = new ReactiveLockTemplate(locks);
		CompletableFuture<List<Throwable>> failures = Flux.range(0, 200)
			.flatMap((i) -> reactive.execute(LockRequest.of("order:" + i), (lease) -> Mono.<Throwable>empty())
				.onErrorResume(Mono::just), 200)
			.collectList()
			.toFuture();
		await().until(() -> this.relay.accepted() > 0 && locks.locks().size() == 200);
		assertThat(threadsInTheFactory()).isLessThan(10);
		assertLimited(() -> call(locks));
		assertThat(failures.join()).hasSize(200)
			.allSatisfy((failure) -> assertThat(failure).hasRootCauseInstanceOf(TimeoutException.class));
		this.relay.silence();
		assertThat(recover(locks)).isLessThanOrEqualTo(3);
	}

	@Test
	void firstCallWaitsWhileABusyJvmLoadsTheClientsClasses() {
		LettuceConnectionFactory factory = started(new LettuceConnectionFactory("127.0.0.1", this.relay.port()) {

			@Override
			public RedisConnection getConnection() {
				ConditionFactory longerThanTheLimit = await().pollInSameThread()
					.pollInterval(Duration.ofMillis(5))
					.during(Duration.ofSeconds(4));
				longerThanTheLimit.until(DefaultTimeoutTests::loadAClass, Objects::nonNull);
				// Lettuce then generates the proxy of its commands, and loads nothing
				longerThanTheLimit.until(this::isRunning);
				return super.getConnection();
			}

		});
		assertThat(backend(factory).acquire(attempt("first")).toCompletableFuture().join())
			.isInstanceOf(Acquisition.Granted.class);
	}

	private static Object loadAClass() {
		return Proxy.newProxyInstance(new OverridingClassLoader(null), new Class<?>[] { Runnable.class },
				(proxy, method, arguments) -> null);
	}

	private static long threadsInTheFactory() {
		return Thread.getAllStackTraces()
			.values()
			.stream()
			.filter((stack) -> Stream.of(stack)
				.anyMatch((frame) -> frame.getClassName().equals(LettuceConnectionFactory.class.getName())))
			.count();
	}

	@Test
	void requestsKeepTheirOrderWhileTheFirstConnectionOpens() {
		this.relay.blackhole();
		RedisLockBackend backend = backend(
				factory(LettuceClientConfiguration.builder().commandTimeout(Duration.ofSeconds(20))));
		// Each grant needs the release that was sent before it
		List<CompletableFuture<Acquisition>> answers = IntStream.range(0, 100).mapToObj((i) -> {
			var unused = backend.withdraw(attempt("owner-" + (i - 1)));
			return backend.acquire(attempt("owner-" + i)).toCompletableFuture();
		}).toList();
		this.relay.heal();
		assertThat(answers).map(CompletableFuture::join).hasOnlyElementsOfType(Acquisition.Granted.class);
		assertThat(this.relay.accepted()).isOne();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void factoryWithoutASharedConnectionHasTheLimitToo(boolean pooled) {
		LockTemplate locks = locks(backend(
				factory(pooled ? LettucePoolingClientConfiguration.builder() : LettuceClientConfiguration.builder(),
						(factory) -> factory.setShareNativeConnection(false))));
		this.relay.onlyRequestsWith("frozen").holdRequests();
		closeAtTheEnd(this.relay::heal);
		assertLimited(() -> locks.execute("frozen", LockLease::key));
	}

	@Test
	void claimOfTheRedisGuardHasTheLimitToo() {
		RedisFencingGuard guard = new RedisFencingGuard(factory(LettuceClientConfiguration.builder()));
		guard.claim("stock", new FencingToken(1, "first"));
		this.relay.silence();
		assertLimited(() -> guard.claim("stock", new FencingToken(2, "second")));
	}

	@Test
	void timeoutThatTheApplicationHasChosenWins() {
		Duration patience = Duration.ofSeconds(20);
		List<RedisLockBackend> backends = Stream
			.of(LettuceClientConfiguration.builder().commandTimeout(patience), LettuceClientConfiguration.builder()
				.clientOptions(ClientOptions.builder().timeoutOptions(TimeoutOptions.enabled(patience)).build()))
			.map((client) -> backend(factory(client)))
			.toList();
		backends.forEach(this::locks);
		this.relay.delayReplies(Duration.ofSeconds(4));
		closeAtTheEnd(this.relay::heal);
		assertThat(backends.stream().map((each) -> each.raiseToken(name("job"), 1).toCompletableFuture()).toList())
			.allSatisfy(CompletableFuture::join);
	}

}
