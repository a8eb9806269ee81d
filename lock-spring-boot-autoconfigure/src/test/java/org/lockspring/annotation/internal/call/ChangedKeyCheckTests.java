package org.lockspring.annotation.internal.call;

import java.time.Instant;
import java.time.ZoneOffset;

import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.LockedMethods;
import org.lockspring.internal.report.Reporter;
import org.lockspring.testing.LockMistakes;
import org.lockspring.web.internal.submission.SubmissionPlanner;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** Keys that change while advice runs, on a virtual clock. */
@Tag("extended")
class ChangedKeyCheckTests {

	private final Calendar calendar = new Calendar();

	@Test
	void midnightDuringTheAdviceIsAccepted() {
		assertThatNoException().isThrownBy(() -> call(() -> this.calendar.now = this.calendar.now.plusSeconds(10)));
	}

	@Test
	void anotherTenantWithinTheMinuteIsRefused() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> call(() -> {
			this.calendar.now = this.calendar.now.plusSeconds(9);
			this.calendar.tenant = "south";
		}));
	}

	private void call(Runnable advice) {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("calendar", this.calendar);
		Reporter reporter = LockMistakes.failing().reporter();
		LockedMethods methods = new LockedMethods(beans, new SubmissionPlanner(beans, reporter), reporter);
		ProxyFactory proxy = new ProxyFactory(new Reports());
		proxy.addAdvice((MethodInterceptor) (invocation) -> {
			LockedMethod method = methods.of(invocation);
			ProxyMethodInvocation call = (ProxyMethodInvocation) invocation;
			new ChangedKeyCheck(method, method.locks(call.getThis(), call.getArguments()), reporter,
					() -> this.calendar.now)
				.attachTo(call);
			advice.run();
			ChangedKeyCheck.reached(call);
			return call.proceed();
		});
		((Reports) proxy.getProxy()).print();
	}

	public static class Calendar {

		private Instant now = Instant.parse("2030-01-01T23:59:50Z");

		private String tenant = "north";

		public String today() {
			return this.tenant + ":" + this.now.atOffset(ZoneOffset.UTC).toLocalDate();
		}

	}

	static class Reports {

		@DistributedLock("#{@calendar.today()}")
		public void print() {
		}

	}

}
