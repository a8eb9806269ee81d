package org.lockspring.annotation;

import java.util.concurrent.CompletionStage;

import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.core.LockTemplate;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Keys that call beans, and the message of a busy lock. */
class LockKeyBeanTests {

	private static final String KEY = "#{@tenants.current()}:#{#id}";

	private static ApplicationContextRunner application(String key) {
		// The locked bean comes first, so that the other one does not exist yet
		return Locks.application()
			.withBean(Orders.class)
			.withBean("tenants", Tenants.class)
			.withPropertyValues("order.key=" + key);
	}

	@Test
	void beanIsAskedInEachCallAndValuesStayText() {
		application(KEY).run((context) -> {
			Orders orders = context.getBean(Orders.class);
			assertThat(orders.ship("7")).isEqualTo("north:7");
			context.getBean(Tenants.class).name = "#{1 + 1}";
			assertThat(orders.ship("#{@tenants.current()}")).isEqualTo("#{1 + 1}:#{@tenants.current()}");
		});
	}

	@ParameterizedTest
	@CsvSource({ "@tenant.current(), no bean 'tenant'", "@tenants.curent(), no method curent()",
			"@tenants.current(#id), for 1 argument", "@tenants.nothing, no property 'nothing'",
			"order:@tenants.current(), order:#{@tenants.current()}",
			"order:{@tenants.current()}, order:#{@tenants.current()}" })
	void keyThatCannotWorkStopsTheStart(String key, String message) {
		application(key)
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContainingAll("Orders#ship", message));
	}

	@Test
	void tenantThatAnAspectChoosesInsideTheLockIsReported() {
		application(KEY).withBean(TenantAspect.class).run((context) -> {
			Orders orders = context.getBean(Orders.class);
			assertThat(orders.ship("north")).isEqualTo("north:north");
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> orders.ship("south"))
				.withMessageContaining("the wrong lock");
		});
	}

	@Test
	@Tag("extended")
	void dateThatChangesDuringTheWaitIsAccepted() {
		Tenants dates = new Tenants();
		dates.name = "2030-01-01";
		// The date changes while the store is being asked
		RecordingBackend backend = new RecordingBackend() {

			@Override
			public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
				dates.name = "2030-01-02";
				return super.acquire(attempt);
			}

		};
		Locks.application(Orders.class, IdleAspect.class)
			.withBean("dates", Tenants.class, () -> dates)
			.withAllowBeanDefinitionOverriding(true)
			.withBean("recordingBackend", RecordingBackend.class, () -> backend)
			.withPropertyValues("order.key=#{@dates.current()}:#{#id}")
			.run((context) -> assertThat(context.getBean(Orders.class).ship("7")).isEqualTo("2030-01-01:7"));
	}

	@Test
	@Tag("extended")
	void tenantThatAnAspectChoosesBeforeTheWaitIsRefused() {
		WorkOnceStartTests.withDatabase(Invoices.class)
			.withBean("tenants", Tenants.class)
			.withBean(TenantAspect.class)
			.withPropertyValues("lock.correctness.backend=transaction")
			.run((context) -> {
				Invoices invoices = context.getBean(Invoices.class);
				invoices.ship("north");
				assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> invoices.ship("south"))
					.withMessageContaining("the wrong lock");
			});
	}

	@Test
	void busyLockHasTheMessageOfItsAnnotation() {
		application(KEY).run((context) -> {
			try (var lease = context.getBean(LockTemplate.class).acquireDetached(LockRequest.of("north:7"))) {
				assertThatExceptionOfType(LockNotAcquiredException.class)
					.isThrownBy(() -> context.getBean(Orders.class).ship("7"))
					.satisfies((ex) -> assertThat(ex.getBusyMessage()).isEqualTo("order.busy"));
			}
		});
	}

	public static class Tenants {

		private String name = "north";

		public String current() {
			return this.name;
		}

	}

	static class Orders {

		@DistributedLock(key = "${order.key}", busyMessage = "order.busy")
		public String ship(String id) {
			return CurrentLock.lease().key();
		}

	}

	static class Invoices {

		@DistributedLock(key = KEY, mode = LockMode.CORRECTNESS)
		public void ship(String id) {
		}

	}

	@Aspect
	static class IdleAspect {

		@Before("execution(* ship(..))")
		void observe() {
		}

	}

	@Aspect
	static class TenantAspect {

		private final Tenants tenants;

		TenantAspect(Tenants tenants) {
			this.tenants = tenants;
		}

		@Before("execution(* ship(..)) && args(tenant)")
		void choose(String tenant) {
			this.tenants.name = tenant;
		}

	}

}
