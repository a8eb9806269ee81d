package org.lockspring.testing;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.junit.jupiter.api.Timeout;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Ends the JVM if a test outlasts JUnit's default timeout by a fifth, and prints where it
 * hangs. JUnit only interrupts the test, which ends neither a {@code join()} nor a
 * deadlock nor the read of a socket.
 */
public final class HangListener implements TestExecutionListener {

	private final BlockingQueue<String> progress = new LinkedBlockingQueue<>();

	private Thread watcher;

	@Override
	public void testPlanExecutionStarted(TestPlan plan) {
		Thread tests = Thread.currentThread();
		this.watcher = new Thread(
				() -> plan.getConfigurationParameters()
					.get(Timeout.DEFAULT_TIMEOUT_PROPERTY_NAME)
					.filter((seconds) -> !isDebugged())
					.ifPresent((seconds) -> watch(tests, Duration.ofMillis(Long.parseLong(seconds) * 1200))),
				"hang-listener");
		this.watcher.setDaemon(true);
		this.watcher.start();
	}

	@Override
	public void executionStarted(TestIdentifier test) {
		this.progress.add(test.getUniqueId());
	}

	/** A test with a longer timeout of its own publishes entries to show its progress. */
	@Override
	public void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
		this.progress.add(test.getUniqueId());
	}

	@Override
	public void executionFinished(TestIdentifier test, TestExecutionResult result) {
		test.getParentId().ifPresent(this.progress::add);
	}

	@Override
	public void testPlanExecutionFinished(TestPlan plan) {
		this.watcher.interrupt();
	}

	private static boolean isDebugged() {
		return ManagementFactory.getRuntimeMXBean().getInputArguments().toString().contains("jdwp");
	}

	private void watch(Thread tests, Duration limit) {
		try {
			String running = "";
			for (String next = running; next != null; next = this.progress.poll(limit.toNanos(),
					TimeUnit.NANOSECONDS)) {
				running = next;
			}
			report(tests, running);
			// A shutdown hook could hang as well, and the Watchdog kills the servers
			Runtime.getRuntime().halt(1);
		}
		catch (InterruptedException ex) {
			// The tests have ended
		}
	}

	/** Print to the console, because Surefire writes no report for this class. */
	private static void report(Thread tests, String running) {
		StringBuilder text = new StringBuilder("FAILED: this test hangs: " + running + "\n");
		Stream.of(tests.getStackTrace())
			.filter((frame) -> frame.getClassName().startsWith("org.lockspring."))
			.forEach((frame) -> text.append("\tat " + frame + "\n"));
		Thread.getAllStackTraces().forEach((thread, frames) -> {
			text.append("\n\"" + thread.getName() + "\" " + thread.getState() + "\n");
			Stream.of(frames).limit(40).forEach((frame) -> text.append("\tat " + frame + "\n"));
		});
		new PrintStream(new FileOutputStream(FileDescriptor.out), true).println(text);
	}

}
