package org.lockspring.autoconfigure.internal.annotation;

import java.util.function.Supplier;
import java.util.stream.Stream;

import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.internal.report.Reporter;
import org.lockspring.messaging.internal.ListenerGuards;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.function.SingletonSupplier;

/**
 * Prepares one messaging library for locks, when its listeners are registered but not yet
 * running. That applies to all of them, because any listener may call a locked method.
 */
public abstract class ListenerProtection implements SmartLifecycle, AopInfrastructureBean {

	private final ListableBeanFactory beans;

	private volatile boolean applied;

	private final Reporter reporter;

	protected ListenerProtection(ListableBeanFactory beans, Reporter reporter) {
		this.reporter = reporter;
		this.beans = beans;
	}

	protected abstract void protect(ListenerGuards guards);

	/** Return the beans of a type that exist already. */
	protected final <T> Stream<T> existing(Class<T> type) {
		return this.beans.getBeansOfType(type, false, false).values().stream();
	}

	@Override
	public final void start() {
		Supplier<HeldLocks> locks = SingletonSupplier
			.of(() -> new HeldLocks(this.beans.getBean(LockBackends.class), this.beans.getBean(LockSettings.class)));
		protect(new ListenerGuards(this.reporter, (key) -> locks.get().find(key).isPresent()));
		this.applied = true;
	}

	@Override
	public final void stop() {
		// The changes outlast a restart
	}

	@Override
	public final boolean isRunning() {
		return this.applied;
	}

	@Override
	public final int getPhase() {
		return Integer.MIN_VALUE;
	}

}
