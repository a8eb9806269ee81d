package org.lockspring.messaging;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.messaging.Inbox.Attempts;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * What docs/guide/events.md promises for the listeners of every broker. Two instances
 * share Redis for their locks, and PostgreSQL for their work. Each scenario runs on all
 * kinds of listeners at once.
 */
@Tag("slow")
@UsesServer({ "redis", "postgresql" })
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ListenerContract {

	/** More than any of the brokers, as they are set up here, would allow. */
	private static final int MANY_ATTEMPTS = 11;

	final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	private final List<String> properties = new ArrayList<>();

	private RedisServer redis;

	private FaultProxy store;

	private JdbcTemplate jdbc;

	/** Makes the ids of each test unique. */
	private String run;

	Inbox inbox;

	/** Start the broker, and return the properties of its clients. */
	abstract List<String> startBroker() throws Exception;

	abstract void stopBroker() throws Exception;

	/** Return the bean with a listener for each of the {@link #queues()}. */
	abstract Class<?> listeners();

	/** Return the bean whose listeners run scripts. Only the first instance has it. */
	abstract Class<?> scriptListeners();

	/**
	 * Return the bean with a {@code once} listener of the queue {@code returning}, which
	 * asks for another delivery if its script fails.
	 */
	abstract Class<?> returningListener();

	abstract Class<? extends Unlocked> unlockedListeners();

	/** Return the committed offset of a queue, or how many messages it still has. */
	abstract long position(String queue) throws Exception;

	abstract List<String> queues();

	abstract Class<? extends SmartLifecycle> registry();

	/** Send messages in order, as one batch if possible. */
	abstract void send(String queue, List<String> ids) throws Exception;

	abstract boolean hasAcknowledgedAll(String queue) throws Exception;

	/** Remove and return the messages that the broker has given up on. */
	abstract List<String> deadLetters() throws Exception;

	/** Return further properties of the instance that is killed. */
	List<String> victimProperties() {
		return List.of();
	}

	@BeforeAll
	void start() throws Exception {
		this.redis = RedisServer.start("appendonly yes", "appendfsync always");
		this.store = FaultProxy.to(this.redis);
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		this.jdbc = new JdbcTemplate(database);
		this.jdbc.execute("CREATE TABLE work (id TEXT)");
		this.properties.addAll(startBroker());
		this.properties.addAll(List.of("spring.datasource.url=" + database.getUrl(),
				"spring.datasource.username=" + database.getUser(), "lock.efficiency.backend=redis",
				"lock.correctness.backend=redis", "lock.tables.initialize=always", "spring.data.redis.timeout=2s",
				"spring.data.redis.host=" + this.store.host(), "spring.data.redis.port=" + this.store.port()));
		this.instances.add(start(listeners(), scriptListeners()));
		this.instances.add(start(listeners()));
		this.inbox = this.instances.get(0).getBean(Inbox.class);
	}

	final ConfigurableApplicationContext start(Class<?>... beans) {
		return start(List.of(beans), true);
	}

	final ConfigurableApplicationContext start(List<Class<?>> beans, boolean starter, String... further) {
		return Instance.start(beans,
				Stream.of(this.properties, List.of("lock.ttl=10s"), List.of(further)).flatMap(List::stream).toList(),
				starter);
	}

	@AfterAll
	void stop() throws Exception {
		this.instances.forEach(ConfigurableApplicationContext::close);
		stopBroker();
		this.store.close();
		this.redis.close();
	}

	@BeforeEach
	void beginRun() throws Exception {
		this.run = UUID.randomUUID().toString();
		deadLetters();
	}

	@Test
	void duplicatesAreAcknowledged() throws Exception {
		sendToAll("first");
		assertStoredOnce("first");
		sendToAll("first", "second", "first", "second", "third", "first");
		assertStoredOnce("first", "second", "third");
		assertThat(ids("first")).allSatisfy((id) -> assertThat(Attempts.of(id)).as(id).isLessThan(20));
	}

	@Test
	void busyLockKeepsItsMessageAndTheRestOfItsBatch() throws Exception {
		long begin = System.nanoTime();
		List<LockLease> held = ids("second").stream().map(this::hold).toList();
		sendToAll("first", "second", "third", "fourth");
		await().until(() -> ids("second").stream().allMatch((id) -> Attempts.of(id) > MANY_ATTEMPTS));
		held.forEach(LockLease::close);
		assertStoredOnce("first", "second", "third", "fourth");
		// After the first few, each attempt follows a pause of a second
		long seconds = Duration.ofNanos(System.nanoTime() - begin).toSeconds();
		assertThat(ids("second")).allSatisfy((id) -> assertThat(Attempts.of(id)).as(id).isLessThan(20 + (int) seconds));
	}

	@Test
	void messagesOutlastAnOutageOfTheStore() throws Exception {
		this.store.retarget(FreePorts.next());
		this.store.cutAll();
		try {
			sendToAll("first", "second", "third");
			await().until(() -> ids("first").stream().allMatch((id) -> Attempts.of(id) > 3));
		}
		finally {
			this.store.retarget(this.redis.port());
		}
		assertStoredOnce("first", "second", "third");
	}

	@Test
	void failingMethodTakesTheOrdinaryPath() throws Exception {
		List<String> retried = queues().stream().filter(this::retriesFailures).toList();
		for (String queue : retried) {
			send(queue, List.of(id(queue, "first"), id(queue, "flaky"), id(queue, "third")));
		}
		for (String queue : retried) {
			assertStoredOnceIn(queue, "first", "flaky", "third");
		}
		List<String> ending = retried.stream().filter(this::givesUp).toList();
		for (String queue : ending) {
			send(queue, List.of(id(queue, "poison")));
		}
		for (String queue : ending) {
			await().until(() -> Attempts.of(id(queue, "poison")) > 1);
			send(queue, List.of(id(queue, "last")));
		}
		for (String queue : ending) {
			await().until(() -> stored(id(queue, "last")) == 1 && hasAcknowledgedAll(queue));
			assertThat(stored(id(queue, "poison"))).isZero();
			assertThat(Attempts.of(id(queue, "poison"))).as(queue).isLessThanOrEqualTo(10);
		}
	}

	/** Return whether the container delivers a message again if its listener fails. */
	boolean retriesFailures(String queue) {
		return true;
	}

	/** Return whether it limits the attempts. */
	boolean givesUp(String queue) {
		return true;
	}

	@Test
	void messagesOfAKilledInstanceGoToTheOthers() throws Exception {
		List<SmartLifecycle> survivors = this.instances.stream()
			.<SmartLifecycle>map((instance) -> instance.getBean(registry()))
			.toList();
		survivors.forEach(this::stop);
		List<String> arguments = new ArrayList<>(List.of(listeners().getName(), "stalls=true", "lock.ttl=3s"));
		arguments.addAll(this.properties);
		arguments.addAll(victimProperties());
		try (TestJvm victim = TestJvm.start(Instance.class, arguments.toArray(String[]::new))) {
			sendToAll("first", "second", "third");
			ids("second").forEach((id) -> victim.awaitOutput(Inbox.STALLED + ": " + id));
		}
		finally {
			survivors.forEach(SmartLifecycle::start);
		}
		assertStoredOnce("first", "second", "third");
	}

	@Test
	void containerThatStopsGivesAWaitingMessageBack() throws Exception {
		List<LockLease> held = ids("first").stream().map(this::hold).toList();
		sendToAll("first");
		await().until(() -> ids("first").stream().allMatch((id) -> Attempts.of(id) > 2));
		this.instances.forEach((instance) -> stop(instance.getBean(registry())));
		held.forEach(LockLease::close);
		this.instances.forEach((instance) -> instance.getBean(registry()).start());
		assertStoredOnce("first");
	}

	void stop(SmartLifecycle registry) {
		CompletableFuture<Boolean> stopped = new CompletableFuture<>();
		registry.stop(() -> stopped.complete(true));
		await().until(stopped::isDone);
	}

	@Test
	void listenersWithoutLocksBehaveAsWithoutTheStarter() throws Throwable {
		long seed = Repetitions.seed(81);
		Map<String, Object> without = runUnlocked("without", seed);
		Map<String, Object> with = runUnlocked("with", seed);
		// One fact at a time, because two whole maps bury the difference
		assertThat(with.keySet()).as("seed " + seed).containsExactlyElementsOf(without.keySet());
		without.forEach((fact, value) -> assertThat(with.get(fact)).as("%s, seed %d", fact, seed).isEqualTo(value));
	}

	private Map<String, Object> runUnlocked(String side, long seed) throws Throwable {
		Map<String, Object> facts = new TreeMap<>();
		try (ConfigurableApplicationContext instance = start(List.of(unlockedListeners()), side.equals("with"),
				"side=" + side)) {
			Unlocked listeners = instance.getBean(Unlocked.class);
			for (String kind : listeners.kinds()) {
				send(side + "-" + kind, Unlocked.messages(kind, seed));
			}
			facts.putAll(listeners.observe(() -> {
				for (String end : List.of(":first end", ":second end")) {
					for (String kind : listeners.kinds()) {
						send(side + "-" + kind, List.of(kind + end));
					}
					// A registry starts such containers only after a refresh
					new GenericApplicationListenerAdapter((ApplicationListener<?>) instance.getBean(registry()))
						.onApplicationEvent(new ContextRefreshedEvent(instance));
					instance.getBean(registry()).start();
					await().until(() -> listeners.kinds()
						.stream()
						.allMatch((kind) -> listeners.of(kind + end).contains(kind + end)));
					stop(instance.getBean(registry()));
					for (String kind : listeners.kinds()) {
						facts.put(kind + end, position(side + "-" + kind));
					}
				}
			}));
		}
		facts.put("dead letters", deadLetters().stream().sorted().toList());
		return facts;
	}

	@Test
	void switchRemovesEveryHook() {
		assertThat(hooks(true, "true")).anyMatch((hook) -> hook.startsWith("org.lockspring"));
		assertThat(hooks(true, "off")).containsExactlyInAnyOrderElementsOf(hooks(false, "true"));
	}

	private List<String> hooks(boolean starter, String enabled) {
		try (ConfigurableApplicationContext instance = start(List.of(unlockedListeners()), starter, "side=with",
				"lock.listeners.enabled=" + enabled)) {
			return instance.getBean(Unlocked.class).hooks(instance);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis", "transaction" })
	void askingForAnotherDeliveryFailsTheRun(String backend) throws Exception {
		try (ConfigurableApplicationContext instance = start(List.of(returningListener()), true,
				"lock.correctness.backend=" + backend)) {
			Inbox own = instance.getBean(Inbox.class);
			play("returning", () -> {
				own.store(id("flaky"));
				own.store(id("rest"));
			});
			await().until(() -> stored(id("rest")) == 1);
			assertThat(stored(id("flaky"))).isOne();
			assertThat(reports(instance)).doesNotContain("Returning");
		}
	}

	@Test
	void messagesOutlastAMissingTableAndAnOutdatedPassword() throws Exception {
		try (ConfigurableApplicationContext outdated = start(List.of(), true, "spring.data.redis.username=rotated",
				"spring.data.redis.password=old")) {
			this.jdbc.execute("ALTER TABLE lock_run RENAME TO missing");
			try {
				sendToAll("first", "second");
				play("script", () -> outdated.getBean(Inbox.class).storeLocked(id("password")));
				await().until(() -> Attempts.of(id("password")) > MANY_ATTEMPTS
						&& ids("first").stream().allMatch((id) -> Attempts.of(id) > MANY_ATTEMPTS));
			}
			finally {
				this.jdbc.execute("ALTER TABLE missing RENAME TO lock_run");
				this.redis.command("ACL", "SETUSER", "rotated", "on", ">old", "~*", "&*", "+@all");
			}
			await().until(() -> stored(id("password")) == 1);
			assertStoredOnce("first", "second");
		}
	}

	@Test
	void listenerThatLosesItsLockBetweenTwoTransactionsIsRepeated() throws Exception {
		play("script-losing", () -> twoSteps(1));
		await().until(() -> stored(id("second")) == 1);
		assertThat(stored(id("first"))).isEqualTo(2);
		assertThat(reports()).contains("of script-losing: it has committed a transaction and then failed");
	}

	@Test
	void listenerThatAlwaysLosesItsLockEndsAtTheOrdinaryLimit() throws Exception {
		play("script-losing", () -> twoSteps(Integer.MAX_VALUE));
		await().until(() -> hasGivenUp("script-losing"));
		assertThat(stored(id("first"))).isBetween(2, 10);
		assertThat(stored(id("second"))).isZero();
	}

	/** Run two transactions under a lock, which the first few calls lose between them. */
	final void twoSteps(int losses) {
		LockRequest request = LockRequest.of(id("steps")).withMode(LockMode.CORRECTNESS).withAutoRenew(false);
		this.instances.get(0).getBean(LockTemplate.class).execute(request, (lease) -> {
			this.inbox.audit(id("first"));
			if (stored(id("first")) <= losses) {
				this.redis.command("DEL", new StoredNames("inbox").of(lease.key()));
				assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> lease.extend(LongTtl.VALUE));
			}
			this.inbox.audit(id("second"));
			return null;
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void stepAfterACommitWaitsForItsLock(boolean once) throws Exception {
		try (LockLease held = hold(id("busy"))) {
			Runnable deposit = () -> this.inbox.storeAndThen(id("deposit"), () -> this.inbox.storeLocked(held.key()));
			play("script", once ? () -> this.inbox.runOnce(id("job"), deposit) : deposit);
			await().during(Duration.ofMillis(500)).until(() -> Attempts.of(id("busy")) == 2);
		}
		await().until(() -> stored(id("busy")) == 1 && hasAcknowledgedAll("script"));
		assertThat(stored(id("deposit"))).isOne();
	}

	@Test
	void refusedStepAfterACommitIsRepeatedOnceTheLockIsFree() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script",
					() -> this.inbox.storeAndThen(id("deposit"), () -> this.inbox.storeWithoutWaiting(held.key())));
			await().during(Duration.ofSeconds(1)).until(() -> Attempts.of(id("busy")) == 2);
		}
		await().until(() -> stored(id("busy")) == 1 && hasAcknowledgedAll("script"));
		assertThat(stored(id("deposit"))).isEqualTo(2);
	}

	@Test
	void onceMethodWhoseCallbackIsRefusedIsDone() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script", () -> this.inbox.runOnce(id("job"),
					() -> this.inbox.storeAndThen(id("deposit"), () -> this.inbox.storeWithoutWaiting(held.key()))));
			await().during(Duration.ofMillis(500)).until(() -> Attempts.of(id("busy")) == 2);
		}
		await().until(() -> Attempts.of("job:" + id("job")) > 1 && hasAcknowledgedAll("script"));
		assertThat(stored(id("deposit"))).isOne();
	}

	@Test
	void runThatWasRolledBackIsNotRemembered() throws Exception {
		Runnable deposit = () -> this.inbox.inTransaction(() -> {
			this.inbox.storeOnce(id("first"));
			this.inbox.store(id("flaky"));
		});
		play("script", deposit);
		await().until(() -> stored(id("flaky")) == 1);
		play("script", deposit);
		Inbox.scripts.put(id("last"), () -> this.inbox.store(id("last")));
		send("script", List.of(id("last")));
		await().until(() -> stored(id("last")) == 1);
		assertThat(List.of(stored(id("first")), stored(id("flaky")))).containsOnly(1);
	}

	@Test
	void duplicateThatRollsItsOriginalBackIsNotAcknowledged() throws Exception {
		AtomicInteger deliveries = new AtomicInteger();
		play("script", () -> this.inbox.inTransaction(() -> {
			this.inbox.storeOnce(id("first"));
			if (deliveries.incrementAndGet() == 1) {
				this.inbox.storeOnce(id("first"));
			}
		}));
		await().until(() -> stored(id("first")) == 1);
	}

	@Test
	void onceMethodIsNotLostBecauseASideEffectHasCommitted() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script", () -> this.inbox.runOnce(id("job"), () -> {
				this.inbox.audit(id("audit"));
				this.inbox.storeLocked(held.key());
			}));
			await().during(Duration.ofSeconds(1)).until(() -> stored(id("audit")) == 1);
		}
		await().until(() -> stored(id("busy")) == 1);
	}

	@Test
	void lockAfterAnyCommitWaitsSoThatTheCommitIsNotRepeated() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script", () -> {
				this.inbox.storeLocked(id("deposit"));
				this.inbox.storeLocked(held.key());
			});
			await().during(Duration.ofMillis(500)).until(() -> Attempts.of(id("busy")) == 2);
		}
		await().until(() -> stored(id("busy")) == 1 && hasAcknowledgedAll("script"));
		assertThat(stored(id("deposit"))).isOne();
	}

	@Test
	void commitBeforeARefusalIsRepeatedOnceTheLockIsFreeAndIsReported() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script", () -> {
				this.inbox.storeLocked(id("deposit"));
				this.inbox.storeWithoutWaiting(held.key());
			});
			await().until(() -> Attempts.of(id("busy")) > 1);
			await().during(Duration.ofSeconds(2)).until(() -> stored(id("deposit")) == 1);
		}
		await().until(() -> stored(id("busy")) == 1);
		assertThat(stored(id("deposit"))).isEqualTo(2);
		assertThat(reports()).contains("of script: it has committed a transaction and then failed");
	}

	@Test
	void firstStepIsNoDuplicateWhileTheSecondWaits() throws Exception {
		List<String> results = new CopyOnWriteArrayList<>();
		try (LockLease held = hold(id("second"))) {
			play("script", () -> {
				String first = this.inbox.storeOnce(id("first"));
				this.inbox.storeOnce(held.key());
				results.add(first);
			});
			await().until(() -> Attempts.of(id("second")) > 3);
		}
		await().until(() -> !results.isEmpty());
		assertThat(results).containsExactly("stored " + id("first"));
		assertThat(List.of(stored(id("first")), stored(id("second")))).containsOnly(1);
	}

	@Test
	void listenerThatCatchesADuplicateStillGetsIt() throws Exception {
		try (LockLease held = hold(id("second"))) {
			play("script-catching", () -> {
				for (String id : List.of(id("first"), held.key())) {
					try {
						this.inbox.storeOnce(id);
						this.inbox.store(id + "-mail");
					}
					catch (WorkAlreadyDoneException ex) {
						this.inbox.store(id + "-duplicate");
					}
				}
			});
			await().until(() -> Attempts.of(id("second")) > 3);
		}
		await().until(() -> stored(id("second-mail")) == 1);
		assertThat(stored(id("first-mail"))).isOne();
		assertThat(stored(id("first-duplicate"))).isPositive();
		assertThat(reports()).doesNotContain("of script-catching");
	}

	@Test
	void refusalInsideAnExceptionOfTheApplicationKeepsItsMessage() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script", () -> {
				try {
					this.inbox.storeLocked(held.key());
				}
				catch (LockNotAcquiredException ex) {
					throw new IllegalStateException(ex);
				}
			});
			await().until(() -> Attempts.of(id("busy")) > 5);
		}
		await().until(() -> stored(id("busy")) == 1);
	}

	@Test
	void extendingAnExpiredNamedLockTakesTheOrdinaryPath() throws Exception {
		AtomicInteger attempts = new AtomicInteger();
		play("script", () -> {
			attempts.incrementAndGet();
			this.instances.get(0).getBean(NamedLocks.class).extend(id("document"), "ann", LongTtl.VALUE);
		});
		await().until(() -> hasGivenUp("script"));
		assertThat(attempts).hasValueBetween(2, 10);
	}

	/** Return whether the message of this test's script has used up its attempts. */
	boolean hasGivenUp(String queue) throws Exception {
		return deadLetters().contains(id("script"));
	}

	@Test
	void skipWaitsForARunThatMayFailAndThenSkipsOnlyFinishedWork() throws Exception {
		try (LockLease held = hold("skip:" + id("busy"))) {
			play("script", () -> {
				this.inbox.storeOrSkip(id("busy"));
				this.inbox.storeOrSkip(id("busy"));
				this.inbox.store(id("last"));
			});
			await().during(Duration.ofMillis(500)).until(() -> Attempts.of(held.key()) == 2);
		}
		await().until(() -> stored(id("last")) == 1 && hasAcknowledgedAll("script"));
		assertThat(stored(id("busy"))).isOne();
	}

	@Test
	void uncaughtDuplicateOfAnInnerMethodIsReported() throws Exception {
		this.inbox.storeOnce(id("done"));
		play("script", () -> this.inbox.storeOnce(id("done")));
		await().untilAsserted(() -> assertThat(reports())
			.contains("of script: it did not catch the WorkAlreadyDoneException of an inner call"));
	}

	/** Let a listener of the first instance run some code. */
	final void play(String queue, Runnable script) throws Exception {
		Inbox.scripts.put(id("script"), script);
		send(queue, List.of(id("script")));
	}

	/** Hold a lock, as another application would. It counts as an attempt. */
	final LockLease hold(String key) {
		return this.instances.get(1)
			.getBean(LockTemplate.class)
			.acquire(LockRequest.of(key).withMode(LockMode.CORRECTNESS).withTtl(LongTtl.VALUE));
	}

	final String reports() {
		return reports(this.instances.get(0));
	}

	static String reports(ConfigurableApplicationContext instance) {
		return LockMistakes.of(instance).listWithSuspected().toString();
	}

	final String id(String name) {
		return this.run + "-" + name;
	}

	/** Return the id of a message, which is also the key of its lock. */
	final String id(String queue, String name) {
		return queue + ":" + id(name);
	}

	final int stored(String id) {
		return this.jdbc.queryForObject("SELECT COUNT(*) FROM work WHERE id = ?", Integer.class, id);
	}

	private List<String> ids(String name) {
		return queues().stream().map((queue) -> id(queue, name)).toList();
	}

	private void sendToAll(String... names) throws Exception {
		for (String queue : queues()) {
			send(queue, Stream.of(names).map((name) -> id(queue, name)).toList());
		}
	}

	private void assertStoredOnce(String... names) throws Exception {
		for (String queue : queues()) {
			assertStoredOnceIn(queue, names);
		}
	}

	private void assertStoredOnceIn(String queue, String... names) throws Exception {
		for (String name : names) {
			await().alias(queue + " stores " + name).pollDelay(Duration.ZERO).until(() -> stored(id(queue, name)) > 0);
		}
		await().alias(queue + " acknowledges all").pollDelay(Duration.ZERO).until(() -> hasAcknowledgedAll(queue));
		assertThat(names).allSatisfy((name) -> assertThat(stored(id(queue, name))).as(queue + " " + name).isOne());
		assertThat(deadLetters()).isEmpty();
	}

}
