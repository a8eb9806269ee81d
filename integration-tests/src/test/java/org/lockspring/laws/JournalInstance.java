package org.lockspring.laws;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;

import javax.sql.DataSource;

import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Journal.Mode;
import org.lockspring.laws.Journal.Setup;
import org.lockspring.leader.LeaderElection;
import org.lockspring.redis.RedisFencingGuard;
import org.lockspring.testing.RedisServer;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.support.TransactionTemplate;

import static org.awaitility.Awaitility.await;

/** A running {@link JournalApplication}. */
final class JournalInstance implements AutoCloseable {

	final ConfigurableApplicationContext context;

	private final Map<Access, JournalRows> rows = new EnumMap<>(Access.class);

	JournalInstance(Backend backend, Setup setup, boolean jpa, List<String> properties) {
		SpringApplicationBuilder application = new SpringApplicationBuilder(JournalApplication.class)
			.web(WebApplicationType.NONE)
			.bannerMode(Banner.Mode.OFF)
			.logStartupInfo(false)
			.registerShutdownHook(false)
			.properties("spring.data.redis.port=" + RedisServer.shared().port(), "lock.wait-time=0",
					"spring.datasource.hikari.auto-commit=" + (setup != Setup.NO_AUTO_COMMIT),
					"spring.jpa.hibernate.ddl-auto=none",

					"lock.efficiency.backend=" + ((backend == Backend.JDBC) ? "jdbc" : "redis"),
					(backend == Backend.DISABLED) ? "lock.enabled=false"
							: "lock.correctness.backend=" + backend.name().toLowerCase(Locale.ROOT))
			.properties(properties.toArray(String[]::new))
			// All programs of a backend share one key, whatever their mode
			.properties("lock.intended.key-in-two-stores=" + Journal.KEY,
					"lock.intended.shared-once-key=JournalApplication.*#correctOnce");
		if (jpa) {
			application.sources(JournalApplication.Jpa.class);
		}
		if (setup == Setup.ALL_GUARDS) {
			application.sources(JournalApplication.Guards.class);
		}
		if (backend != Backend.TRANSACTION) {
			application.sources(JournalApplication.Leader.class);
		}
		this.context = application.run();
		settle();

	}

	<T> T get(Class<T> type) {
		return this.context.getBean(type);
	}

	LockTemplate locks() {
		return get(LockTemplate.class);
	}

	JournalRows rows(Access access) {
		return this.rows.computeIfAbsent(access, (key) -> JournalRows.of(access, get(DataSource.class), this.context));
	}

	TransactionTemplate transaction(Propagation propagation) {
		return new TransactionTemplate(get(PlatformTransactionManager.class),
				new DefaultTransactionAttribute(propagation.value()));
	}

	void appendToSecond(String letter) {
		this.context.getBean("secondTransactions", TransactionTemplate.class)
			.executeWithoutResult(
					(status) -> JournalRows.jdbc(get(JournalApplication.Second.class).pool()).append(1, letter));
	}

	String redisKey() {
		return get(LockSettings.class).namespace() + ":journal";
	}

	void appendToRedis(String letter, boolean fenced) {
		var values = get(StringRedisTemplate.class).opsForValue();
		String letters = values.get(redisKey()) + letter;
		if (fenced) {
			get(RedisFencingGuard.class).writes().set(redisKey(), letters);
		}
		else {
			values.set(redisKey(), letters);
		}
	}

	void lead() {
		get(LeaderElection.class).start();
		until(get(LeaderElection.class)::isLeader);
	}

	/** Wait until the store has answered all releases. */
	void settle() {
		this.context.getBeanProvider(LeaderElection.class).forEach(LeaderElection::stop);
		until(() -> ReflectionTestUtils.<Boolean>invokeMethod(locks(), "isIdle"));
	}

	private static void until(BooleanSupplier condition) {
		if (!condition.getAsBoolean()) {
			await().pollInSameThread()
				.pollDelay(Duration.ZERO)
				.pollInterval(Duration.ofMillis(1))
				.until(condition::getAsBoolean);
		}
	}

	@Override
	public void close() {
		this.context.close();
	}

}
