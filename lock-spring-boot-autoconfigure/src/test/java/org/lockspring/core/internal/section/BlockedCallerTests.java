package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** No request may get lost: the state machine would wait for its answer forever. */
class BlockedCallerTests {

	private final BlockedCaller caller = new BlockedCaller();

	private final List<String> done = new ArrayList<>();

	@Test
	void taskRunsAlthoughTheAnswerIsThere() throws InterruptedException {
		this.caller.execute(() -> this.done.add("task"));
		this.caller.await(() -> true, () -> this.done.add("cancelled"));
		assertThat(this.done).containsExactly("task");
	}

	@Test
	void taskThatComesAfterTheAnswerRunsAtOnce() throws InterruptedException {
		this.caller.await(() -> true, () -> this.done.add("cancelled"));
		this.caller.execute(() -> this.done.add("task"));
		assertThat(this.done).containsExactly("task");
	}

	@Test
	void interruptedCallerIsCancelledBeforeItsLastTask() {
		Thread.currentThread().interrupt();
		assertThatExceptionOfType(InterruptedException.class).isThrownBy(() -> this.caller.await(() -> false, () -> {
			this.done.add("cancelled");
			this.caller.execute(() -> this.done.add("task"));
		}));
		assertThat(this.done).containsExactly("cancelled", "task");
	}

}
