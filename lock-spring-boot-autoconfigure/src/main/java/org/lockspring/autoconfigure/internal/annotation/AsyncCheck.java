package org.lockspring.autoconfigure.internal.annotation;

import java.time.Duration;
import java.util.stream.Stream;

import org.lockspring.annotation.OnBusy;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.messaging.internal.EventListeners;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.scheduling.annotation.AbstractAsyncConfiguration;
import org.springframework.scheduling.annotation.AsyncAnnotationBeanPostProcessor;

/** Refuses an {@code @Async} method whose calls would vanish while its lock is busy. */
record AsyncCheck(ListableBeanFactory beans, Reporter reporter) {

	void check(LockedMethod method) {
		if (method.returnType() == void.class && method.isAsync() && !method.isScheduled()
				&& method.locks().stream().anyMatch(AsyncCheck::failsAtOnce) && !EventListeners.isRedelivered(method)
				&& isEnabled()) {
			this.reporter.refuse(Risk.LOST_ASYNC_CALL, method.toString(),
					"it is @Async and returns nothing, so a call that finds its lock busy is lost, and its caller never "
							+ "learns of that",
					"To run every call, set a waitTime that covers the calls ahead of it, such as waitTime = \"1m\". To "
							+ "drop such calls, set onBusy = OnBusy.SKIP. Or return a CompletableFuture");
		}
	}

	private static boolean failsAtOnce(PlannedLock lock) {
		return lock.leader() == null && lock.onBusy() == OnBusy.THROW && lock.defaultWait()
				&& Duration.ZERO.equals(lock.request().waitTime());
	}

	/** With AspectJ, there is only the configuration, and with XML only the processor. */
	private boolean isEnabled() {
		return Stream.of(AsyncAnnotationBeanPostProcessor.class, AbstractAsyncConfiguration.class)
			.anyMatch((type) -> this.beans.getBeanNamesForType(type, false, false).length > 0);
	}

}
