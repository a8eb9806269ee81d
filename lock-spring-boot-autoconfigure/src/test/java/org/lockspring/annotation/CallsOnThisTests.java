package org.lockspring.annotation;

import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

import jakarta.annotation.PostConstruct;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockOperations;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Lazy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** The receivers and the arguments of calls decide whether an application starts. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class CallsOnThisTests {

	private static final String SOURCE = "src/test/java/org/lockspring/annotation/CallsOnThisTests.java";

	@ParameterizedTest
	@ValueSource(classes = { FromInnerClasses.class, InheritedReference.class, BesideSelf.class, OtherArgument.class,
			OtherLock.class, ThroughSuper.class, AtInitialization.class })
	void callThatRunsUnlockedStopsTheStart(Class<?> bean) {
		Locks.application(bean)
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("calls the method on 'this'"));
	}

	@Test
	void eachSuchCallIsFoundAtItsLine(CapturedOutput output) throws IOException {
		Locks
			.application(FromInnerClasses.class, InheritedReference.class, BesideSelf.class, OtherArgument.class,
					OtherLock.class, ThroughSuper.class, AtInitialization.class)
			.withPropertyValues("lock.on-mistake=warn")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(SelfInvocationTests.reported(output, "CallsOnThisTests.java"))
			.isEqualTo(SelfInvocationTests.marked(SOURCE));
	}

	@ParameterizedTest
	@ValueSource(classes = { SameLock.class, SameLockInOtherWords.class, OtherInstances.class, Overriding.class,
			Bridged.class, Visible.class, FinalCaller.class, WholeClass.class, UnderTheTemplate.class })
	void correctProgramStarts(Class<?> bean) {
		Locks.application(bean).run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void correctedLineAcquiresTheLock() {
		Locks.application(InheritedReference.class)
			.run((context) -> assertThat(Locks.refusal(context))
				.hasMessageContainingAll("\"@Lazy @Autowired private InheritedReference self;\"", "self.ship(...)"));
		Locks.application(Corrected.class).run((context) -> {
			context.getBean(Corrected.class).shipAll(List.of(1L, 2L));
			assertThat(context.getBean(RecordingBackend.class).acquired()).containsExactly("order:1", "order:2");
		});
	}

	@Test
	void finalCallerRunsOnTheProxyOnlyIfThatIsASubclass() {
		Locks.application(FinalCaller.class).run((context) -> {
			context.getBean(FinalCaller.class).run();
			assertThat(context.getBean(RecordingBackend.class).acquired()).containsExactly("order:1");
		});
		Locks.application(FinalCaller.class)
			.withPropertyValues("spring.aop.proxy-target-class=false")
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("on 'this'"));
	}

	/** These are no beans, because the test's store has neither kind of lock. */
	@ParameterizedTest
	@ValueSource(classes = { WithOnce.class, Reader.class })
	void weakerLockWithTheSameKeyIsNoSubstitute(Class<?> type) {
		Locks.application()
			.run((context) -> assertThatException()
				.isThrownBy(() -> context.getAutowireCapableBeanFactory().createBean(type))
				.withStackTraceContaining("is no substitute"));
	}

	public record Order(long id, Order parent) {

		public long getNumber() {
			return this.id;
		}

	}

	static class Shipping {

		@DistributedLock("order:#{#id}")
		public void ship(long id) {
		}

	}

	static class FromInnerClasses extends Shipping {

		private final Kept kept = new Kept();

		public void throughAField() {
			this.kept.run();
		}

		public Runnable anonymous() {
			return new Runnable() {

				@Override
				public void run() {
					ship(1); // bypasses
				}

			};
		}

		public void member() {
			new Outer().new Inner().run();
			new Thread(new Worker(this)).start();
		}

		@SuppressWarnings("UnnecessaryLambda") // the check has to find the call in it
		public void local(long id) {
			class Local {

				Runnable task() {
					return () -> ship(id); // bypasses
				}

			}
			new Local().task().run();
		}

		class Kept {

			private void run() {
				ship(4); // bypasses
			}

		}

		class Outer {

			class Inner {

				void run() {
					ship(2); // bypasses
				}

			}

		}

		record Worker(Shipping shipping) implements Runnable {

			@Override
			public void run() {
				this.shipping.ship(3); // bypasses
			}

		}

	}

	static class InheritedReference extends Shipping {

		public void shipAll(List<Long> ids) {
			ids.forEach(this::ship); // bypasses
		}

	}

	static class Corrected extends Shipping {

		@Lazy
		@Autowired
		private Corrected self;

		public void shipAll(List<Long> ids) {
			ids.forEach((id) -> this.self.ship(id));
		}

	}

	static class BesideSelf extends Shipping {

		@Lazy
		@Autowired
		private BesideSelf self;

		public void both() {
			this.self.ship(1);
			ship(2); // bypasses
			Shipping alias = this;
			alias.ship(3); // bypasses
			alias = this.self;
			alias.ship(4);
		}

	}

	static class OtherArgument extends Shipping {

		@DistributedLock("order:#{#id}")
		public void merge(long id, long other) {
			ship(id);
			ship(other); // bypasses
			ship(id + 1); // bypasses
			ship(7); // bypasses
			helper(id);
			helper(other);
			for (long next = id; next < other; next++) {
				ship(next); // bypasses
			}
		}

		private void helper(long id) {
			ship(id); // bypasses
		}

		@DistributedLock("order:#{#order.id}")
		@SuppressWarnings("InfiniteRecursion") // only its bytecode is read
		public void shipWithParents(Order order, List<Long> ids) {
			shipWithParents(order.parent(), ids); // bypasses
			ids.forEach(this::ship); // bypasses
			climb(order);
		}

		private void climb(Order order) {
			ship(order.id()); // bypasses
			if (order.parent() != null) {
				climb(order.parent());
			}
		}

	}

	static class OtherLock extends Shipping {

		public void underAnotherKey(LockOperations locks, long id, long other) {
			locks.executeWithoutResult("order:" + other, (lease) -> {
				ship(id); // bypasses
			});
			locks.executeWithoutResult(LockRequest.of("order:" + id).withPermits(2), (lease) -> {
				ship(id); // bypasses
			});
			locks.executeWithoutResult("order:" + id, (lease) -> ship(id));
			ship(id); // bypasses
		}

		@DistributedLock("invoice:#{#id}")
		public void bill(long id) {
			ship(id); // bypasses
		}

		@DistributedLock("#root.methodName")
		public void first() {
			second(); // bypasses
		}

		@DistributedLock("#root.methodName")
		public void second() {
		}

	}

	static class ThroughSuper extends Shipping {

		public void express(long id) {
			super.ship(id); // bypasses
		}

	}

	static class AtInitialization extends Shipping {

		@PostConstruct
		final void start() {
			ship(1); // bypasses
		}

	}

	static class WithOnce {

		@DistributedLock(key = "order:#{#id}", mode = LockMode.CORRECTNESS)
		public void ship(long id) {
			pay(id);
		}

		@DistributedLock(key = "order:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void pay(long id) {
		}

	}

	static class Reader extends Shipping {

		@DistributedLock(key = "order:#{#id}", shared = true)
		public void read(long id) {
			ship(id);
		}

	}

	static class SameLock extends Shipping {

		private final Inner kept = new Inner();

		@DistributedLock("order:#{#id}")
		@SuppressWarnings("InfiniteRecursion") // only its bytecode is read
		public void again(int times, Long id) {
			long copy = id;
			for (int i = 0; i < times; i++) {
				ship(copy);
			}
			again(times - 1, id);
			step(id);
			LongConsumer action = this::ship;
			action.accept(id);
			new Inner().run(id);
			this.kept.run(id);
			new Runnable() {

				@Override
				public void run() {
					ship(id);
				}

			}.run();
			List.of(1, 2).forEach((each) -> ship(id));
		}

		protected void step(long id) {
			ship(id);
		}

		class Inner {

			void run(long id) {
				ship(id);
			}

		}

	}

	static class SameLockInOtherWords extends Shipping {

		@DistributedLock("'order:' + #p1")
		public void byPosition(String reason, int number) {
			ship(number);
			byKey("order:" + number);
		}

		@DistributedLock("#key")
		public void byKey(String key) {
		}

		@DistributedLock("order:#{#order.number}")
		public void byProperty(Order order) {
			ship(order.getNumber());
		}

		@DistributedLock("order:7")
		public void byConstant() {
			ship(7);
		}

		@DistributedLock("{'order:' + #from, 'order:' + #to}")
		public void byList(long from, long to) {
			ship(from);
			ship(to);
		}

		@DistributedLock("#orders.!['order:' + id]")
		public void byProjection(List<Order> orders) {
			for (Order order : orders) {
				ship(order.id());
			}
			orders.forEach((order) -> ship(order.id()));
		}

		@DistributedLock("#{T(Thread).currentThread().name}:#{#id}")
		public void byCall(long id) {
			bySameCall(id);
		}

		@DistributedLock("#{T(Thread).currentThread().name}:#{#number}")
		public void bySameCall(long number) {
		}

	}

	static class UnderTheTemplate extends Shipping {

		public void call(LockOperations locks, long id) {
			locks.executeWithoutResult("order:" + id, (lease) -> ship(id));
			LockRequest request = LockRequest.of("order:" + id).withMode(LockMode.CORRECTNESS).withAutoRenew(false);
			locks.executeWithoutResult(request, (lease) -> pay(id));
		}

		@DistributedLock(key = "order:#{#id}", mode = LockMode.CORRECTNESS)
		public void pay(long id) {
		}

	}

	static class OtherInstances extends Shipping {

		public void call(OtherInstances other, Supplier<Shipping> provider) {
			provider.get().ship(1);
			other.new Member().run();
			new Shipping() {

				void run() {
					ship(2);
				}

			}.run();
		}

		class Member {

			void run() {
				ship(3);
			}

		}

	}

	static class Overriding extends Shipping {

		@Override
		@DistributedLock("express:#{#id}")
		public void ship(long id) {
			super.ship(id);
			Runnable later = () -> super.ship(id);
			later.run();
		}

	}

	interface Handler<T, R> {

		R handle(T item);

	}

	static class Bridged implements Handler<Order, String> {

		@Override
		@DistributedLock("order:#{#order.id}")
		public String handle(Order order) {
			return "";
		}

		@DistributedLock("order:#{#order.id}")
		public String viaInterface(Order order) {
			Handler<Order, String> handler = this;
			return handler.handle(order);
		}

	}

	/** The compiler adds a bridge, because the superclass is not public. */
	public static class Visible extends Shipping {

	}

	interface Shipper extends Runnable {

		void ship(long id);

	}

	static class FinalCaller extends Shipping implements Shipper {

		@Override
		public final void run() {
			helper();
		}

		private void helper() {
			ship(1);
		}

	}

	@DistributedLock("catalog")
	static class WholeClass {

		public void rebuild() {
			clear();
		}

		public void clear() {
		}

	}

}
