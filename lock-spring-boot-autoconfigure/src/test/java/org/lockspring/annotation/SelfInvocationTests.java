package org.lockspring.annotation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Calls on {@code this} that bypass a lock. The application reports exactly the lines
 * that are marked as such in this file.
 */
@ExtendWith(OutputCaptureExtension.class)
class SelfInvocationTests {

	private static final String SOURCE = "src/test/java/org/lockspring/annotation/SelfInvocationTests.java";

	@Test
	void reportsCallsOnThisAndNoOthers(CapturedOutput output) throws IOException {
		Locks
			.application(Orders.class, Others.class, Locked.class, Steps.class, QuietSteps.class, Texts.class,
					WithDefault.class)
			.withPropertyValues("lock.on-mistake=warn")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(reported(output, "SelfInvocationTests.java")).isEqualTo(marked(SOURCE));
	}

	@Test
	void refusalNamesTheMethodTheLineAndTheRemedy() {
		Locks.application(Steps.class)
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContainingAll(
					"SelfInvocationTests.Steps#step()",
					"org.lockspring.annotation.SelfInvocationTests$Template.run(SelfInvocationTests.java:",
					"another bean", "LockTemplate", "lock.annotation.mode=aspectj", "lock.intended.call-on-this"));
	}

	@Test
	void intendedCallStartsAndIsNotLogged(CapturedOutput output) {
		Locks.application(Steps.class)
			.withPropertyValues("lock.intended.call-on-this=SelfInvocationTests.Steps#step")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(Locks.warnings(output)).isEmpty();
	}

	/** Return the lines that the warnings name, in their order in the file. */
	static List<Integer> reported(CapturedOutput output, String file) {
		return Pattern.compile("\\(" + Pattern.quote(file) + ":(\\d+)\\) calls")
			.matcher(output.getOut())
			.results()
			.map((found) -> Integer.valueOf(found.group(1)))
			.sorted()
			.toList();
	}

	static List<Integer> marked(String source) throws IOException {
		List<String> lines = Files.readAllLines(Path.of(source));
		return IntStream.rangeClosed(1, lines.size())
			.filter((number) -> lines.get(number - 1).endsWith("; // bypasses"))
			.boxed()
			.toList();
	}

	static class Orders {

		private long last;

		@DistributedLock("order:#{#id}")
		public boolean ship(long id) {
			this.last = id;
			return true;
		}

		public void direct() {
			ship(1); // bypasses
		}

		public String amongArguments(boolean fast, double weight, long[] ids) {
			ids[0] += (long) weight;
			return String.join("-", "a", "b" + ids.length,
					String.valueOf(ship((fast && weight > 2) ? ids[0] : Math.max(this.last++, 2L)))); // bypasses
		}

		public void inBranches(int kind) {
			switch (kind) {
				case 1, 2 -> ship(1); // bypasses
				case 1000 -> throw new IllegalStateException();
				default -> {
					while (this.last < 10 || kind > 5) {
						ship(this.last); // bypasses
					}
				}
			}
		}

		public void afterAFailure() {
			try {
				this.last = 5;
			}
			catch (RuntimeException ex) {
				ship(1); // bypasses
			}
			finally {
				ship(2); // bypasses
			}
		}

		public void inLambdas(List<Long> ids) {
			ids.forEach((id) -> ship(id)); // bypasses
			ids.forEach((id) -> ids.forEach((other) -> {
				ship(id + other); // bypasses
			}));
		}

		public void byReference(List<Long> ids) {
			ids.forEach(this::ship); // bypasses
		}

		public void throughHelpers() {
			helper(7);
			staticHelper(this);
		}

		private void helper(long id) {
			ship(id); // bypasses
		}

		private static void staticHelper(Orders orders) {
			orders.ship(1); // bypasses
		}

	}

	/** The receiver is another object, or may be one. */
	static class Others {

		private final Others injected = this;

		@DistributedLock("other")
		public Others run() {
			return this;
		}

		public void call(Others other, boolean which) {
			other.run();
			this.injected.run().run();
			(which ? this : other).run();
			(which ? other : this).run();
			Runnable reference = other::run;
			reference.run();
			List.of(other).forEach(Others::run);
			List.of(other).forEach((each) -> each.run());
			callStatically(other);
		}

		private static void callStatically(Others other) {
			other.run();
		}

	}

	/** The caller may hold the lock already. */
	static class Locked {

		@DistributedLock("order:#{#id}")
		public void ship(long id) {
		}

		@DistributedLock("order:#{#id}")
		public void shipTwice(long id) {
			ship(id);
			Runnable again = () -> helper(id);
			again.run();
		}

		private void helper(long id) {
			ship(id);
		}

		@DistributedLock("orders")
		public void shipUnderAnotherLock(long id) {
			ship(id); // bypasses
		}

	}

	abstract static class Template {

		public void run() {
			step(); // bypasses
		}

		public abstract void step();

	}

	static class Steps extends Template {

		@Override
		@DistributedLock("step")
		public void step() {
		}

	}

	abstract static class OverriddenTemplate {

		public void run() {
			step();
		}

		public abstract void step();

	}

	static class QuietSteps extends OverriddenTemplate {

		@Override
		public void run() {
		}

		@Override
		@DistributedLock("step")
		public void step() {
		}

	}

	abstract static class GenericTemplate<T> {

		public void runAll(List<T> items) {
			for (T item : items) {
				run(item); // bypasses
			}
		}

		public abstract void run(T item);

	}

	static class Texts extends GenericTemplate<String> {

		@Override
		@DistributedLock("text:#{#item}")
		public void run(String item) {
		}

	}

	interface Api {

		@DistributedLock("api")
		void run();

		default void runTwice() {
			run(); // bypasses
		}

	}

	static class WithDefault implements Api {

		@Override
		public void run() {
		}

	}

}
