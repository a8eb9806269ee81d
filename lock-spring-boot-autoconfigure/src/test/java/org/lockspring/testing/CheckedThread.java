package org.lockspring.testing;

import java.time.Duration;
import java.util.concurrent.FutureTask;

import static org.assertj.core.api.Assertions.assertThat;

/** A thread whose failure fails the test. {@link Thread#join()} ignores it. */
public final class CheckedThread extends Thread {

	private final FutureTask<?> task;

	public CheckedThread(Runnable task) {
		this.task = new FutureTask<>(task, null);
		setDaemon(true);
	}

	@Override
	public void run() {
		this.task.run();
	}

	/** Wait for the task, and fail if it throws or does not end within two minutes. */
	public void assertSucceeds() {
		assertThat(this.task).succeedsWithin(Duration.ofMinutes(2));
	}

}
