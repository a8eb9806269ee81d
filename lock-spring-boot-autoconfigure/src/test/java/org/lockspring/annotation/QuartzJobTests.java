package org.lockspring.annotation;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobExecutionContext;
import org.quartz.Scheduler;
import org.quartz.SchedulerException;
import org.quartz.Trigger;
import org.quartz.TriggerBuilder;
import org.quartz.listeners.SchedulerListenerSupport;

import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.scheduling.quartz.QuartzJobBean;
import org.springframework.scheduling.quartz.SchedulerFactoryBean;
import org.springframework.scheduling.quartz.SpringBeanJobFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** Objects whose classes no bean definition reveals at startup. */
@Tag("extended")
class QuartzJobTests {

	@ParameterizedTest
	@ValueSource(classes = { LockedInternal.class, LockedExecute.class })
	void lockedJobRuns(Class<? extends Job> job) {
		Locks.application(Quartz.class).run((context) -> {
			fire(context, job);
			assertThat(context.getBean(RecordingBackend.class).acquired()).containsExactly("report");
		});
	}

	@Test
	void jobOfTheGuideIsSkippedRightAfterItsRun() {
		Locks.application(Quartz.class).run((context) -> {
			fire(context, ReportJob.class);
			fire(context, ReportJob.class);
			assertThat(context.getBean(RecordingBackend.class).acquired()).containsExactly("report");
		});
	}

	@Test
	void callOnThisIsRefusedAtEachRun() {
		Locks.application(Quartz.class).run((context) -> {
			for (int run = 0; run < 2; run++) {
				assertThatException().isThrownBy(() -> fire(context, CallsThis.class))
					.withStackTraceContaining("calls the method on 'this'")
					.withStackTraceContaining("Move the method to another bean");
			}
		});
	}

	@Test
	void lockOnAFinalMethodIsRefused() {
		Locks.application(Quartz.class)
			.run((context) -> assertThatException().isThrownBy(() -> fire(context, FinalExecute.class))
				.withStackTraceContaining("Remove 'final'"));
	}

	@Test
	void lockOnAClassThatInheritsAFinalMethodIsRefused() {
		Locks.application(Quartz.class)
			.run((context) -> assertThatException().isThrownBy(() -> fire(context, LockedClass.class))
				.withStackTraceContaining("Move the annotation from the class to the methods"));
	}

	@Test
	void prototypeThatIsDeclaredAsAnInterfaceIsChecked() {
		Locks.application(Prototype.class)
			.run((context) -> assertThatException().isThrownBy(() -> context.getBean(Job.class))
				.withStackTraceContaining("calls the method on 'this'"));
	}

	/** Run a job, and throw what the scheduler reports. */
	private static void fire(ApplicationContext context, Class<? extends Job> job) throws Exception {
		CompletableFuture<Trigger> ended = new CompletableFuture<>();
		Scheduler scheduler = context.getBean(Scheduler.class);
		scheduler.getListenerManager().addSchedulerListener(new SchedulerListenerSupport() {

			@Override
			public void triggerFinalized(Trigger trigger) {
				ended.complete(trigger);
			}

			@Override
			public void schedulerError(String message, SchedulerException cause) {
				ended.completeExceptionally(cause);
			}

		});
		scheduler.scheduleJob(JobBuilder.newJob(job).build(), TriggerBuilder.newTrigger().build());
		ended.get(1, TimeUnit.MINUTES);
	}

	/** As Spring Boot configures it. */
	static class Quartz {

		@Bean
		SchedulerFactoryBean scheduler(ApplicationContext context) {
			SpringBeanJobFactory jobs = new SpringBeanJobFactory();
			jobs.setApplicationContext(context);
			SchedulerFactoryBean scheduler = new SchedulerFactoryBean();
			scheduler.setJobFactory(jobs);
			return scheduler;
		}

	}

	static class Prototype {

		@Bean
		@Scope("prototype")
		Job job() {
			return new CallsThis();
		}

	}

	public static class LockedInternal extends QuartzJobBean {

		@Override
		@DistributedLock("report")
		protected void executeInternal(JobExecutionContext context) {
		}

	}

	public static class ReportJob extends QuartzJobBean {

		@Override
		@DistributedLock(key = "report", minHold = "10s", waitTime = "0s", onBusy = OnBusy.SKIP)
		protected void executeInternal(JobExecutionContext context) {
			// write the report
		}

	}

	public static class LockedExecute implements Job {

		@Override
		@DistributedLock("report")
		public void execute(JobExecutionContext context) {
		}

	}

	public static class CallsThis extends QuartzJobBean {

		@Override
		protected void executeInternal(JobExecutionContext context) {
			report();
		}

		@DistributedLock("report")
		public void report() {
		}

	}

	public static class FinalExecute implements Job {

		@Override
		@DistributedLock("report")
		public final void execute(JobExecutionContext context) {
		}

	}

	@DistributedLock("report")
	public static class LockedClass extends QuartzJobBean {

		@Override
		protected void executeInternal(JobExecutionContext context) {
		}

	}

}
