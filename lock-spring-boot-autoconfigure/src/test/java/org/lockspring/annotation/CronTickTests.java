package org.lockspring.annotation;

import java.time.Clock;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.MemoryLockFaultsAutoConfiguration;
import org.lockspring.backend.StoredLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.ManualScheduler;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/** Instances that share a store run each tick of a cron method once. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class CronTickTests {

	private static final String HOURLY = "0 0 * * * *";

	/** The scheduler's clock stands still, so only the elapsed time shows this tick. */
	private static final Clock BEFORE_A_TICK = Clock.fixed(ManualScheduler.START.minusMillis(50), ZoneOffset.UTC);

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final Runs runs = new Runs();

	private final List<AnnotationConfigApplicationContext> instances = new ArrayList<>();

	@AfterEach
	void stop() {
		this.instances.forEach(AnnotationConfigApplicationContext::close);
	}

	private ApplicationContext start(Class<?>... beans) {
		return start(new ManualScheduler(), List.of(), beans);
	}

	private ApplicationContext start(TaskScheduler scheduler, List<String> properties, Class<?>... beans) {
		AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
		this.instances.add(context);
		TestPropertyValues.of(properties).and("lock.efficiency.backend=memory", "lock.ttl=1h").applyTo(context);
		context.registerBean(MemoryLockBackend.class, () -> this.store);
		context.registerBean(Runs.class, () -> this.runs);
		context.registerBean(TaskScheduler.class, () -> scheduler);
		context.register(beans);
		context.register(Application.class);
		context.refresh();
		return context;
	}

	private static void fire(String method, ApplicationContext... instances) {
		for (ApplicationContext instance : instances) {
			instance.getBean(ManualScheduler.class).fire(method);
		}
	}

	private static LockLease hold(ApplicationContext instance, String key) {
		return instance.getBean(LockTemplate.class).acquireDetached(LockRequest.of(key));
	}

	private static List<String> warnings(CapturedOutput output) {
		return output.getOut().lines().filter((line) -> line.matches(".*WARN.*(CronJob|TakenTick).*")).toList();
	}

	@ParameterizedTest
	@ValueSource(strings = { "plain", "fenced", "waiting", "reactive" })
	void instanceThatLagsSkipsTheTickInSilence(String method, CapturedOutput output) {
		ApplicationContext ahead = start(Jobs.class);
		ApplicationContext behind = start(Jobs.class);
		for (int tick = 1; tick <= 3; tick++) {
			fire(method, (tick == 2) ? behind : ahead);
			int expected = tick;
			await().until(() -> this.runs.size() == expected && !ahead.getBean(LockTemplate.class).isLocked(method));
			fire(method, (tick == 2) ? ahead : behind);
		}
		await().until(() -> behind.getBean(LockTemplate.class).locks().isEmpty());
		assertThat(this.runs.names).containsExactly(method, method, method);
		assertThat(warnings(output)).isEmpty();
	}

	@Test
	void jobHasOneEntryThatLivesForTwoPeriodsAndAtMostADay() {
		ApplicationContext instance = start(Jobs.class);
		fire("plain", instance, instance, instance);
		fire("monthly", instance);
		List<StoredLock> entries = this.store.findAll("application:tick:{", 10);
		assertThat(entries).extracting((entry) -> entry.remaining().plusMinutes(30).toHours())
			.containsExactlyInAnyOrder(2L, 24L);
	}

	@Test
	void laterTickIsAWarningOnlyIfItIsOverAPeriodAhead(CapturedOutput output) {
		ApplicationContext ahead = start(Jobs.class);
		ApplicationContext behind = start(Jobs.class);
		fire("plain", ahead, ahead, behind);
		assertThat(warnings(output)).isEmpty();
		fire("plain", ahead, ahead, behind);
		assertThat(warnings(output)).singleElement().asString().contains("Jobs#plain()", "clocks");

		behind.getBean(ManualScheduler.class).advanceTo(ManualScheduler.START.plus(Duration.ofHours(9)));
		fire("plain", ahead, ahead, behind);
		assertThat(warnings(output)).as("after a scheduler was only blocked").hasSize(1);
		assertThat(this.runs.size()).isEqualTo(6);
	}

	@Test
	void blockedSchedulerDoesNotRepeatTheTick() {
		CompletableFuture<Void> unblocked = new CompletableFuture<>();
		ThreadPoolTaskScheduler blocked = new ThreadPoolTaskScheduler() {
			@Override
			public void afterPropertiesSet() {
				super.afterPropertiesSet();
				execute(unblocked::join);
			}
		};
		AtomicInteger ended = new AtomicInteger();
		for (ThreadPoolTaskScheduler scheduler : List.of(blocked, new ThreadPoolTaskScheduler())) {
			scheduler.setClock(BEFORE_A_TICK);
			start(scheduler, List.of(), Cleanup.class);
		}
		await().until(() -> this.runs.size() == 1 && this.store.find("application:{cleanup}") == null);
		unblocked.complete(null);
		// The scheduler's only thread runs its tasks in the order of their times
		var unused = blocked.schedule(ended::incrementAndGet, BEFORE_A_TICK.instant().plusMillis(100));
		await().until(() -> ended.get() == 1);
		assertThat(this.runs.size()).isEqualTo(1);
	}

	/** This scheduler plans the next tick before the task starts. */
	@Test
	void schedulerWithAThreadForEachRunKnowsItsTick() {
		AtomicInteger ended = new AtomicInteger();
		for (int instance = 1; instance <= 2; instance++) {
			SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler() {
				@Override
				protected void doExecute(Runnable task) {
					super.doExecute(() -> {
						task.run();
						ended.incrementAndGet();
					});
				}
			};
			scheduler.setVirtualThreads(Runtime.version().feature() >= 21);
			scheduler.setClock(BEFORE_A_TICK);
			start(scheduler, List.of(), Cleanup.class);
			int expected = instance;
			await().until(() -> ended.get() == expected);
		}
		assertThat(this.runs.size()).isEqualTo(1);
		assertThat(this.store.findAll("application:tick:{", 10)).singleElement()
			.satisfies((entry) -> assertThat(entry.owner()).startsWith(ManualScheduler.START + " "));
	}

	@Test
	void asyncMethodGivesItsTickBackOnlyIfItDoesNotStart(CapturedOutput output) {
		ApplicationContext first = start(Background.class);
		ApplicationContext second = start(Background.class);
		ApplicationContext third = start(Background.class);
		LockLease busy = hold(second, "later");
		fire("later", first);
		await().until(() -> this.store.findAll("application:tick:{", 1).get(0).owner().contains("00:59:59"));
		assertThat(warnings(output)).singleElement().asString().contains("Background#later()");
		assertThat(output).doesNotContain("Unexpected exception occurred invoking async method");

		busy.close();
		fire("later", second);
		await().until(() -> this.runs.size() == 1 && !second.getBean(LockTemplate.class).isLocked("later"));
		fire("later", third);
		assertThat(this.store.findAll("application:tick:{", 1).get(0).owner()).startsWith("2030-01-01T01:00:00Z ");
		assertThat(this.runs.size()).isEqualTo(1);
	}

	@Test
	void jobsThatShareAKeyEachRun(CapturedOutput output) {
		ApplicationContext first = start(Jobs.class);
		ApplicationContext second = start(Jobs.class);
		// While one job runs, the other instance finds the lock of the other job busy
		this.runs.next = () -> CompletableFuture.runAsync(() -> fire("sibling", second)).join();
		fire("plain", first, second);
		fire("sibling", first);
		assertThat(this.runs.names).containsExactly("plain", "sibling");
		assertThat(warnings(output)).singleElement().asString().contains("Jobs#sibling()", "OnBusy.SKIP");
		assertThat(output).as("the stack trace").doesNotContain("Jobs$$SpringCGLIB");
	}

	@Test
	void tickThatWasGivenBackDoesNotReviveAnEarlierOne(CapturedOutput output) {
		ApplicationContext first = start(Jobs.class);
		ApplicationContext second = start(Jobs.class);
		fire("skipping", first);
		LockLease busy = hold(second, "skipping");
		fire("skipping", first);
		busy.close();
		fire("skipping", second);
		assertThat(this.runs.size()).isEqualTo(1);
		fire("skipping", second);
		assertThat(this.runs.size()).isEqualTo(2);
		assertThat(warnings(output)).isEmpty();
	}

	@Test
	void deniedCallGivesItsTickBack() {
		fire("plain", start(Jobs.class, Standby.class), start(Jobs.class), start(Jobs.class));
		assertThat(this.runs.size()).isEqualTo(1);
	}

	@Test
	void methodThatHasFailedKeepsItsTickAndItsException() {
		ApplicationContext first = start(Jobs.class);
		ApplicationContext second = start(Jobs.class);
		this.runs.next = () -> {
			throw new IllegalStateException();
		};
		assertThatIllegalStateException().isThrownBy(() -> fire("plain", first));
		fire("plain", second);

		LockLease busy = hold(second, "inner");
		this.runs.next = () -> hold(first, "inner");
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> fire("plain", first));
		busy.close();
		fire("plain", second);
		assertThat(this.runs.size()).isEqualTo(2);
	}

	@Test
	void lockDecidesIfTheStoreIsUnavailable() {
		ApplicationContext failing = start(Jobs.class);
		ApplicationContext running = start(new ManualScheduler(), List.of("lock.efficiency.on-unavailable=run"),
				Jobs.class);
		failing.getBean(LockFaults.class).makeUnavailable();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> fire("plain", failing));
		fire("plain", running);
		assertThat(this.runs.size()).isEqualTo(1);
	}

	@Test
	void callByHandIsNoTick() {
		ApplicationContext instance = start(Cleanup.class);
		Runnable task = instance.getBean(ScheduledTaskHolder.class)
			.getScheduledTasks()
			.iterator()
			.next()
			.getTask()
			.getRunnable();
		task.run();
		fire("run", instance);
		task.run();
		instance.getBean(Cleanup.class).run();
		assertThat(this.runs.size()).isEqualTo(4);
		assertThat(task).hasToString(Cleanup.class.getName() + ".run");
	}

	@Test
	void beansAndKeysMakeSeparateJobs() {
		fire("run", start(new ManualScheduler(), List.of("region=north"), Regional.class),
				start(new ManualScheduler(), List.of("region=south"), Regional.class),
				start(new ManualScheduler(), List.of("region=north"), Regional.class));
		assertThat(this.runs.names).containsExactly("north", "south");
		fire("run", start(Cleanup.class), start(OtherCleanup.class));
		assertThat(this.runs.size()).isEqualTo(4);
	}

	@ParameterizedTest
	@ValueSource(strings = { "zero", "permits", "shared", "declared", "waiter" })
	void exemptMethodTakesNoTick(String method) {
		fire(method, start(new ManualScheduler(), List.of("lock.intended.repeated-tick=CronTickTests.Exempt#declared"),
				Exempt.class));
		assertThat(this.runs.names).containsExactly(method);
		assertThat(this.store.findAll("application:tick:{", 10)).isEmpty();
	}

	@Test
	void springKeepsItsProcessorUnlessALockedMethodHasACronSchedule() {
		assertThat(start(NoLockedCron.class).getBean(ScheduledAnnotationBeanPostProcessor.class))
			.isExactlyInstanceOf(ScheduledAnnotationBeanPostProcessor.class);
		fire("unlocked", start(NoLockedCron.class, Cleanup.class), start(NoLockedCron.class, Cleanup.class));
		assertThat(this.runs.size()).isEqualTo(2);
	}

	@EnableScheduling
	@ImportAutoConfiguration({ AopAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class, MemoryLockFaultsAutoConfiguration.class })
	static class Application {

	}

	static class Runs {

		final Queue<String> names = new ConcurrentLinkedQueue<>();

		/** The work of the next run. */
		volatile Runnable next;

		void add(String name) {
			this.names.add(name);
			Runnable work = this.next;
			this.next = null;
			if (work != null) {
				work.run();
			}
		}

		int size() {
			return this.names.size();
		}

	}

	static class Job {

		@Autowired
		Runs runs;

	}

	static class Cleanup extends Job {

		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock("cleanup")
		public void run() {
			this.runs.add("cleanup");
		}

	}

	static class OtherCleanup extends Cleanup {

	}

	static class Jobs extends Job {

		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock("plain")
		public void plain() {
			this.runs.add("plain");
		}

		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock("plain")
		public void sibling() {
			this.runs.add("sibling");
		}

		@Scheduled(cron = "@monthly")
		@DistributedLock("monthly")
		public void monthly() {
		}

		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock(key = "skipping", onBusy = OnBusy.SKIP)
		public void skipping() {
			this.runs.add("skipping");
		}

		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock(key = "fenced", mode = LockMode.CORRECTNESS)
		public void fenced() {
			this.runs.add("fenced");
		}

		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock(key = "waiting", waitTime = "10m")
		public void waiting() {
			this.runs.add("waiting");
		}

		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock("reactive")
		public Mono<Void> reactive() {
			return Mono.fromRunnable(() -> this.runs.add("reactive"));
		}

	}

	@EnableAsync
	static class Background extends Job {

		@Async
		@Scheduled(cron = HOURLY, zone = "UTC")
		@DistributedLock("later")
		public void later() {
			this.runs.add("later");
		}

	}

	static class Regional extends Job {

		@Value("${region}")
		public String region;

		@Scheduled(cron = HOURLY)
		@DistributedLock("region:#{target.region}")
		public void run() {
			this.runs.add(this.region);
		}

	}

	static class Exempt extends Job {

		@Scheduled(cron = HOURLY)
		@DistributedLock(key = "zero", minHold = "0s")
		public void zero() {
			this.runs.add("zero");
		}

		@Scheduled(cron = HOURLY)
		@DistributedLock(key = "permits", permits = 2)
		public void permits() {
			this.runs.add("permits");
		}

		@Scheduled(cron = HOURLY)
		@DistributedLock(key = "shared", shared = true)
		public void shared() {
			this.runs.add("shared");
		}

		@Scheduled(cron = HOURLY)
		@DistributedLock("declared")
		public void declared() {
			this.runs.add("declared");
		}

		@Scheduled(cron = HOURLY)
		@DistributedLock(key = "waiter", waitTime = "5s", minHold = "10s")
		public void waiter() {
			this.runs.add("waiter");
		}

	}

	static class NoLockedCron extends Job {

		@Scheduled(cron = HOURLY)
		public void unlocked() {
			this.runs.add("unlocked");
		}

		@DistributedLock("unscheduled")
		public void unscheduled() {
		}

	}

	@Aspect
	static class Standby {

		@Around("execution(* *..CronTickTests.Jobs.plain())")
		public Object deny(ProceedingJoinPoint call) {
			return null;
		}

	}

}
