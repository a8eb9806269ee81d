package org.lockspring.jdbc.internal.transaction;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import com.zaxxer.hikari.HikariDataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.internal.report.Reporter;
import org.lockspring.once.LockRuns;
import org.lockspring.once.internal.OnceJob;
import org.lockspring.once.internal.OnceRuns;
import org.lockspring.once.internal.RunPeriods;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.TestJvm;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

/**
 * Work that is done once by two instances. Unless a test says otherwise, each of them has
 * its locks in its own memory and no fence, as if their stores disagreed: only the
 * primary key can keep the second one out.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
abstract class WorkOnceContract {

	private static final Work NOTHING = () -> {
	};

	/** One instance has another schedule than the others. */
	private static final String YEARLY = "${schedule.${lock.instance-name}:@yearly}";

	/** Far from today: for an hour, the two schedules are in different years. */
	private static final int FIRST_MONTH = YearMonth.now(ZoneOffset.UTC).plusMonths(6).getMonthValue();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final Map<String, ConfigurableApplicationContext> instances = new HashMap<>();

	private final AtomicInteger ids = new AtomicInteger();

	private DriverManagerDataSource database;

	private Jobs first;

	private Jobs second;

	private JdbcTemplate jdbc;

	/** Create an empty database, which other processes can use too. */
	abstract DriverManagerDataSource freshDatabase();

	@BeforeAll
	void start() {
		this.database = freshDatabase();
		this.jdbc = new JdbcTemplate(this.database);
		this.jdbc.execute("CREATE TABLE done (id INT NOT NULL)");
		this.first = instance("first").getBean(Jobs.class);
		this.second = instance("second").getBean(Jobs.class);
	}

	@AfterAll
	void stop() {
		this.threads.shutdownNow();
		this.instances.values().forEach(ConfigurableApplicationContext::close);
	}

	@Test
	void foreverCountsARunFromTheTimeWhenItHadPeriods() throws Exception {
		int id = this.ids.incrementAndGet();
		this.first.bill(id, () -> {
		});
		this.jdbc.update("UPDATE lock_run SET period = '2026-01-01T00:00:00Z', period_end = '2999-01-01T00:00:00Z' "
				+ "WHERE name = 'jobs:{invoice:" + id + "}'");
		ThrowingCallable again = () -> this.second.bill(id, () -> {
		});

		assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(again)
			.satisfies((done) -> assertThat(done.getRun().period()).startsWith("2026"));
		instance("second").getBean(TransactionTemplate.class).executeWithoutResult((status) -> {
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(again);
			status.setRollbackOnly();
		});
	}

	private ConfigurableApplicationContext instance(String name, String... properties) {
		return this.instances.computeIfAbsent(name, (absent) -> start(this.database, name, properties));
	}

	static ConfigurableApplicationContext start(DriverManagerDataSource database, String name, String... properties) {
		HikariDataSource pool = new HikariDataSource();
		pool.setDataSource(database);
		pool.setMaximumPoolSize(10);
		return new SpringApplicationBuilder((properties.length > 0) ? Fenced.class : Application.class)
			.web(WebApplicationType.NONE)
			.initializers((created) -> ((GenericApplicationContext) created).registerBean("database",
					HikariDataSource.class, () -> pool))
			.properties("spring.main.banner-mode=off", "lock.namespace=jobs", "lock.intended.once-with-duration=*",
					"lock.instance-name=" + name, "lock.efficiency.backend=memory", "lock.correctness.backend=memory",
					"lock.tables.initialize=always", "schedule.first=0 0 0 1 " + FIRST_MONTH + " *",
					"schedule.second=0 0 1 1 " + FIRST_MONTH + " *")
			.properties(properties)
			.run();
	}

	private int newId() {
		return this.ids.incrementAndGet();
	}

	private int done(int id) {
		return Objects
			.requireNonNull(this.jdbc.queryForObject("SELECT COUNT(*) FROM done WHERE id = ?", Integer.class, id));
	}

	private LockRun lastRun(String key) {
		return runs().findLast(key).orElseThrow();
	}

	private LockRuns runs() {
		return instance("second").getBean(LockRuns.class);
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "jdbc", "transaction" })
	void oneOfManyCallersDoesTheWork(String backend) throws Exception {
		List<Jobs> jobs = backend.equals("memory") ? List.of(this.first, this.second)
				: List.of(instance(backend, "lock.correctness.backend=" + backend).getBean(Jobs.class),
						instance(backend + "-2", "lock.correctness.backend=" + backend).getBean(Jobs.class));
		int id = newId();
		List<Callable<Integer>> calls = new ArrayList<>();
		for (int i = 0; i < 8; i++) {
			Jobs instance = jobs.get(i % 2);
			calls.add(() -> instance.skipIfDone(id));
		}
		List<Integer> results = new ArrayList<>();
		for (Future<Integer> result : this.threads.invokeAll(calls)) {
			results.add(result.get(30, TimeUnit.SECONDS));
		}
		assertThat(results).filteredOn(Objects::nonNull).containsExactly(id);
		assertThat(done(id)).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void newTransactionCommitsWithItsRecordAlthoughTheCallerRollsBack(String backend) {
		ConfigurableApplicationContext instance = instance(backend, "lock.correctness.backend=" + backend);
		Jobs jobs = instance.getBean(Jobs.class);
		int id = newId();
		new TransactionTemplate(instance.getBean(PlatformTransactionManager.class)).executeWithoutResult((caller) -> {
			assertThat(jobs.inNewTransaction(id)).isEqualTo(id);
			assertThat(jobs.inNewTransaction(id)).isNull();
			caller.setRollbackOnly();
		});
		assertThat(jobs.inNewTransaction(id)).isNull();
		assertThat(done(id)).isOne();
	}

	/** The transactions of all callers have old snapshots. */
	@Test
	void oneOfManyCallersCommitsAtRepeatableRead() throws Exception {
		int id = newId();
		List<Callable<Integer>> calls = new ArrayList<>();
		for (int i = 0; i < 8; i++) {
			Jobs instance = (i % 2 == 0) ? this.first : this.second;
			calls.add(() -> instance.skipIfDoneRepeatably(id));
		}
		for (Future<Integer> result : this.threads.invokeAll(calls)) {
			result.get(30, TimeUnit.SECONDS);
		}
		assertThat(done(id)).isOne();
	}

	@Test
	void laterCallerLearnsWhoHasDoneTheWorkAndWhen(CapturedOutput output) throws Exception {
		int id = newId();
		assertThat(this.first.bill(id, NOTHING)).isEqualTo(id);
		WorkAlreadyDoneException refusal = catchThrowableOfType(WorkAlreadyDoneException.class,
				() -> this.second.bill(id, NOTHING));
		LockRun run = refusal.getRun();
		assertThat(refusal).hasMessageContainingAll("'invoice:" + id + "'", "first", run.startedAt().toString());
		assertThat(run.key()).isEqualTo("invoice:" + id);
		assertThat(run.instance()).isEqualTo("first");
		assertThat(run.outcome()).isEqualTo(Outcome.COMMITTED);
		assertThat(run.period()).isEqualTo("forever");
		assertThat(run.periodEnd()).isNull();
		assertThat(run.startedAt()).isCloseTo(Instant.now(), within(1, ChronoUnit.MINUTES));
		assertThat(lastRun("invoice:" + id)).isEqualTo(run);
		assertThat(runs().list(1000)).contains(run);
		assertThat(done(id)).isOne();
		// As the driver of MariaDB logs each error of the server
		assertThat(output).doesNotContain("Duplicate entry");
	}

	@Test
	void workThatWasRolledBackIsDoneByTheNextCaller() throws Exception {
		int id = newId();
		assertThatExceptionOfType(IllegalStateException.class).isThrownBy(() -> this.first.bill(id, () -> {
			throw new IllegalStateException();
		}));
		assertThat(done(id)).isZero();
		await().until(() -> runs().findLast("invoice:" + id).isPresent());
		assertThat(lastRun("invoice:" + id)).extracting(LockRun::outcome, LockRun::instance, LockRun::period)
			.containsExactly(Outcome.FAILED, "first", "forever");
		// The work can continue where the last run has ended
		LockRuns seen = instance("second").getBean(LockRuns.class);
		assertThat(this.second.bill(id,
				() -> assertThat(seen.findLast("invoice:" + id)).map(LockRun::outcome).contains(Outcome.FAILED)))
			.isEqualTo(id);
		assertThat(done(id)).isOne();
		assertThat(lastRun("invoice:" + id).outcome()).isEqualTo(Outcome.COMMITTED);
	}

	/** The other instance gets its lock, and waits for the transaction. */
	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void holderThatStallsKeepsOthersOutUntilItsTransactionEnds(boolean commits) throws Exception {
		int id = newId();
		CountDownLatch working = new CountDownLatch(1);
		CountDownLatch end = new CountDownLatch(1);
		Future<Integer> stalled = this.threads.submit(() -> this.first.bill(id, () -> {
			working.countDown();
			end.await(30, TimeUnit.SECONDS);
			if (!commits) {
				throw new IllegalStateException();
			}
		}));
		assertThat(working.await(10, TimeUnit.SECONDS)).isTrue();
		Future<Integer> next = this.threads.submit(() -> this.second.bill(id, NOTHING));
		await().during(Duration.ofMillis(200)).until(() -> !next.isDone());
		end.countDown();
		if (commits) {
			assertThat(stalled.get(10, TimeUnit.SECONDS)).isEqualTo(id);
			assertThatExceptionOfType(ExecutionException.class).isThrownBy(() -> next.get(10, TimeUnit.SECONDS))
				.withCauseInstanceOf(WorkAlreadyDoneException.class);
		}
		else {
			assertThat(next.get(10, TimeUnit.SECONDS)).isEqualTo(id);
		}
		assertThat(done(id)).isOne();
	}

	/** The two instances name the period differently, so its primary key is free. */
	@ParameterizedTest
	@CsvSource({ "true, true", "true, false", "false, true", "false, false" })
	void holderWithAnotherScheduleKeepsOthersOutToo(boolean commits, boolean repeatFailed) throws Exception {
		int id = newId();
		CountDownLatch working = new CountDownLatch(1);
		CountDownLatch end = new CountDownLatch(1);
		Future<Integer> stalled = this.threads.submit(() -> this.first.closeYear(id, () -> {
			working.countDown();
			end.await(30, TimeUnit.SECONDS);
			if (!commits) {
				throw new IllegalStateException();
			}
		}));
		assertThat(working.await(10, TimeUnit.SECONDS)).isTrue();
		Future<Integer> next = this.threads.submit(() -> repeatFailed ? this.second.closeYear(id, NOTHING)
				: instance("second").getBean(Mails.class).announceYear(id));
		await().during(Duration.ofMillis(200)).until(() -> !next.isDone());
		end.countDown();
		assertThat(next.get(10, TimeUnit.SECONDS)).isEqualTo(commits ? null : id);
		await().until(stalled::isDone);
		assertThat(done(id)).isEqualTo((commits || repeatFailed) ? 1 : 0);
		assertThat(this.first.closeYear(id, NOTHING)).isNull();
		assertThat(this.jdbc.queryForObject("SELECT COUNT(*) FROM lock_run WHERE period = 'gate'", Integer.class))
			.isZero();
	}

	@Test
	void runKeepsTheOffsetOfItsSchedule() {
		RunStore store = instance("first").getBean(RunStore.class);
		Instant now = store.now().truncatedTo(ChronoUnit.DAYS);
		List<StoredRun> runs = new ArrayList<>();
		for (ZoneOffset offset : Arrays.asList(ZoneOffset.of("-09:30"), null, ZoneOffset.UTC, ZoneOffset.of("+13"))) {
			Instant begin = now.minus(runs.size(), ChronoUnit.DAYS);
			runs.add(new StoredRun(new LockRun("jobs:{zones}", begin.toString(), begin.plus(1, ChronoUnit.DAYS),
					Outcome.COMMITTED, "first", begin, Duration.ZERO), offset));
			assertThat(store.add(runs.get(runs.size() - 1), new RivalSearch(now, 1, (found) -> null))).isNull();
		}
		store.add(new LockRun("jobs:{zones}", "failed " + now, now, Outcome.FAILED, "first", now, Duration.ZERO));
		store.add(new LockRun("jobs:{zones}", "forever", null, Outcome.COMMITTED, "first", now, Duration.ZERO));
		assertThat(store.latestPeriods("jobs:{zones}", now.plusSeconds(1), 10)).isEqualTo(runs);
		assertThat(store.latestPeriods("jobs:{zones}", now.minusSeconds(1), 2)).isEqualTo(runs.subList(1, 3));
	}

	@Test
	void runsUnderOtherNamespacesAreFound() {
		RunStore store = instance("first").getBean(RunStore.class);
		for (String name : List.of("Shop:{refund:1}", "Shop:{other}", "a-b:{refund}", "a%3Ab:{refund:2}", "a:job:{x}",
				"\u00e4:{refund:3}")) {
			store.add(new LockRun(name, "forever", null, Outcome.COMMITTED, "old", store.now(), Duration.ZERO));
		}
		OnceJob refunds = new OnceJob("refund:{}", RunPeriods.parse("forever", ZoneOffset.UTC), true, false);
		assertThat(instance("second").getBean(OnceRuns.class).formerNamespaces(refunds)).containsExactly("Shop", "a:b",
				"\u00e4");
		store
			.add(new LockRun("jobs:{refund:4}", "forever", null, Outcome.COMMITTED, "new", store.now(), Duration.ZERO));
		assertThat(instance("second").getBean(OnceRuns.class).formerNamespaces(refunds)).isEmpty();
	}

	@Test
	void workOfAProcessThatIsKilledBeforeTheCommitIsDoneByTheNextCaller() throws Exception {
		int id = newId();
		try (TestJvm worker = TestJvm.start(KilledJob.class, this.database.getUrl(), this.database.getUsername(),
				this.database.getPassword(), String.valueOf(id))) {
			worker.awaitOutput("The work is done");
			worker.kill();
		}
		assertThat(this.first.bill(id, NOTHING)).isEqualTo(id);
		assertThat(done(id)).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void workIsRepeatedAfterACheckedExceptionToo(String backend) throws Exception {
		Jobs jobs = instance(backend, "lock.correctness.backend=" + backend).getBean(Jobs.class);
		int id = newId();
		assertThatExceptionOfType(IOException.class).isThrownBy(() -> jobs.bill(id, () -> {
			throw new IOException();
		}));
		assertThat(done(id)).isZero();
		assertThat(this.second.bill(id, NOTHING)).isEqualTo(id);
		assertThat(done(id)).isOne();
	}

	/** As databases do at a deadlock, after which some accept further statements. */
	@Test
	void transactionThatHasLostTheMarkCannotCommit() throws Exception {
		int id = newId();
		JdbcTemplate own = instance("first").getBean(JdbcTemplate.class);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.first.bill(id, () -> {
			own.execute("ROLLBACK");
			own.update("INSERT INTO done VALUES (?)", id);
		}));
		assertThatExceptionOfType(IOException.class).isThrownBy(() -> this.first.bill(id, () -> {
			own.execute("ROLLBACK");
			own.update("INSERT INTO done VALUES (?)", id);
			throw new IOException();
		}));
		assertThat(done(id)).isZero();
		assertThat(this.second.bill(id, NOTHING)).isEqualTo(id);
	}

	@Test
	void openTransactionContainsTheMark() {
		int id = newId();
		TransactionTemplate outer = new TransactionTemplate(
				instance("first").getBean(PlatformTransactionManager.class));
		outer.executeWithoutResult((status) -> {
			assertThat(this.first.skipIfDone(id)).isEqualTo(id);
			status.setRollbackOnly();
		});
		assertThat(done(id)).isZero();
		assertThat(this.second.skipIfDone(id)).isEqualTo(id);
		int other = newId();
		outer.executeWithoutResult((status) -> {
			assertThat(this.first.skipIfDone(other)).isEqualTo(other);
			assertThat(this.first.skipIfDone(id)).isNull();
		});
		assertThat(List.of(done(id), done(other))).containsExactly(1, 1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void openTransactionCanGoOnIfTheWorkIsDone(String backend) throws Exception {
		ConfigurableApplicationContext instance = instance(backend, "lock.correctness.backend=" + backend);
		Jobs jobs = instance.getBean(Jobs.class);
		int id = newId();
		jobs.bill(id, NOTHING);
		int other = newId();
		new TransactionTemplate(instance.getBean(PlatformTransactionManager.class)).executeWithoutResult((status) -> {
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(() -> jobs.bill(id, NOTHING));
			assertThat(jobs.skipIfDone(other)).isEqualTo(other);
		});
		assertThat(List.of(done(id), done(other))).containsExactly(1, 1);
	}

	@Test
	void workWithEffectsElsewhereIsNotRepeatedIfTheUserWantsThat() {
		int id = newId();
		assertThatExceptionOfType(IllegalStateException.class)
			.isThrownBy(() -> instance("first").getBean(Mails.class).send(id, () -> {
				assertThat(lastRun("mail:" + id).outcome()).isEqualTo(Outcome.STARTED);
				throw new IllegalStateException();
			}));
		await().until(() -> lastRun("mail:" + id).outcome() == Outcome.FAILED);
		assertThatExceptionOfType(WorkAlreadyDoneException.class)
			.isThrownBy(() -> instance("second").getBean(Mails.class).send(id, NOTHING))
			.withMessageContainingAll("first", "FAILED");
		int other = newId();
		new TransactionTemplate(instance("first").getBean(PlatformTransactionManager.class))
			.executeWithoutResult((status) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> instance("first").getBean(Mails.class).send(other, NOTHING))
				.withMessageContaining("repeatFailed"));
	}

	@Test
	void missedRunIsReportedByOneInstance(CapturedOutput output) {
		RunStore store = instance("first").getBean(RunStore.class);
		// No period ends during this test
		int hour = (store.now().atOffset(ZoneOffset.UTC).getHour() + 12) % 24;
		RunPeriods daily = RunPeriods.parse("0 0 " + hour + " * * *", ZoneOffset.UTC);
		Instant old = store.now().truncatedTo(ChronoUnit.DAYS).minus(4, ChronoUnit.DAYS);
		store.add(new LockRun("jobs:{nightly}", old.toString(), old.plus(1, ChronoUnit.DAYS), Outcome.COMMITTED,
				"first", old, Duration.ZERO));
		for (String instance : List.of("first", "second")) {
			instance(instance).getBean(OnceRuns.class)
				.watch("nightly", new OnceJob("nightly", daily, true, false), () -> null);
			instance(instance).getBean(OnceRuns.class)
				.watch("new job", new OnceJob("new job", daily, true, false), () -> null);
		}
		await().untilAsserted(() -> assertThat(output).contains("The scheduled work of lock 'nightly' was not done"));
		assertThat(lastRun("nightly").outcome()).isEqualTo(Outcome.MISSED);
		await().during(Duration.ofMillis(300))
			.untilAsserted(() -> assertThat(output).containsOnlyOnce("The scheduled work"));
	}

	@Test
	void onlyRunsOfOldPeriodsAreForgotten() {
		RunStore store = instance("first").getBean(RunStore.class);
		Instant now = store.now().truncatedTo(ChronoUnit.SECONDS);
		Instant old = now.minus(2, ChronoUnit.DAYS);
		LockRun run = new LockRun("jobs:{old}", old.toString(), old.plusSeconds(60), Outcome.COMMITTED, "first", old,
				Duration.ZERO);
		store.add(run);
		store.add(new LockRun("jobs:{long}", old.toString(), now.plusSeconds(60), Outcome.COMMITTED, "first", old,
				Duration.ZERO));
		store.add(new LockRun("jobs:{only}", "forever", null, Outcome.COMMITTED, "first", old, Duration.ZERO));
		store.add(new LockRun("jobs:{failed}", "failed forever", null, Outcome.FAILED, "first", old, Duration.ZERO));
		assertThat(lastRun("old")).isEqualTo(run.withKey("old"));
		try (JdbcRunStore other = new JdbcRunStore(this.database, LockTables.DEFAULT, new DefaultListableBeanFactory(),
				Duration.ofSeconds(5), Duration.ofDays(1), new Reporter())) {
			other.add(run.withKey("other:{old}"));
			other.housekeeping().clean();
			assertThat(other.latest("other:{", 10)).isEmpty();
			assertThat(runs().findLast("old")).as("the run of another application").isPresent();
			other.add(run);
			other.housekeeping().clean();
		}
		assertThat(runs().findLast("old")).isEmpty();
		assertThat(runs().findLast("failed")).isEmpty();
		assertThat(runs().findLast("long")).isPresent();
		assertThat(runs().findLast("only")).isPresent();
	}

	/** What a test does as part of the work. */
	interface Work {

		void run() throws Exception;

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ AopAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
			TransactionAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class })
	static class Application {

		@Bean
		Jobs jobs(JdbcTemplate jdbc) {
			return new Jobs(jdbc);
		}

		/** Locks of transactions begin too late for it. */
		@Bean
		@ConditionalOnProperty(name = "lock.correctness.backend", havingValue = "memory")
		Mails mails() {
			return new Mails();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(LockFencingAutoConfiguration.class)
	static class Fenced extends Application {

	}

	static class Jobs {

		private final JdbcTemplate jdbc;

		Jobs(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		private int work(int id, Work work) throws Exception {
			this.jdbc.update("INSERT INTO done VALUES (?)", id);
			work.run();
			return id;
		}

		@Transactional
		@DistributedLock(key = "invoice:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		int bill(int id, Work work) throws Exception {
			return work(id, work);
		}

		@DistributedLock(key = "year:#{#id}", mode = LockMode.CORRECTNESS, once = YEARLY, onBusy = OnBusy.SKIP)
		Integer closeYear(int id, Work work) throws Exception {
			return work(id, work);
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "new:#{#id}", mode = LockMode.CORRECTNESS, once = "365d", waitTime = "20s",
				onBusy = OnBusy.SKIP)
		Integer inNewTransaction(int id) {
			this.jdbc.update("INSERT INTO done VALUES (?)", id);
			return id;
		}

		/** Without a transaction of its own. */
		@DistributedLock(key = "daily:#{#id}", mode = LockMode.CORRECTNESS, once = "365d", waitTime = "20s",
				onBusy = OnBusy.SKIP)
		Integer skipIfDone(int id) {
			this.jdbc.update("INSERT INTO done VALUES (?)", id);
			return id;
		}

		@Transactional(isolation = Isolation.REPEATABLE_READ)
		@DistributedLock(key = "repeatable:#{#id}", mode = LockMode.CORRECTNESS, once = "@yearly", waitTime = "20s",
				onBusy = OnBusy.SKIP)
		Integer skipIfDoneRepeatably(int id) {
			this.jdbc.update("INSERT INTO done VALUES (?)", id);
			return id;
		}

	}

	static class Mails {

		@DistributedLock(key = "#{'year'.concat(':')}#{#id}", mode = LockMode.CORRECTNESS, once = YEARLY,
				onBusy = OnBusy.SKIP, repeatFailed = false)
		Integer announceYear(int id) {
			return id;
		}

		@DistributedLock(key = "mail:#{#id}", mode = LockMode.CORRECTNESS, once = "forever", repeatFailed = false)
		int send(int id, Work work) throws Exception {
			work.run();
			return id;
		}

	}

	/** A process that does its work and never commits. */
	static final class KilledJob {

		private KilledJob() {
		}

		public static void main(String[] args) throws Exception {
			ConfigurableApplicationContext context = start(new DriverManagerDataSource(args[0], args[1], args[2]),
					"killed");
			context.getBean(Jobs.class).bill(Integer.parseInt(args[3]), () -> {
				System.out.println("The work is done");
				Thread.sleep(Duration.ofMinutes(5).toMillis());
			});
		}

	}

}
