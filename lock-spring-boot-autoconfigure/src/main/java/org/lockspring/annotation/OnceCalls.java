package org.lockspring.annotation;

import java.util.function.Supplier;

import org.lockspring.once.LockRuns;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.function.SingletonSupplier;

/** What all {@linkplain OnceCall calls with once} share. */
final class OnceCalls {

	private final Supplier<LockRuns> runs;

	OnceCalls(BeanFactory beanFactory) {
		this.runs = SingletonSupplier.of(() -> beanFactory.getBean(LockRuns.class));
	}

	LockRuns runs() {
		return this.runs.get();
	}

}
