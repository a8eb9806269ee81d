package org.lockspring.internal;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.commons.logging.LogFactory;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.function.SingletonSupplier;

/** Applies {@code lock.on-mistake} and {@code lock.intended.unprotected} to gaps. */
public interface GapListener {

	/**
	 * Report a gap, which is logged only once.
	 * @throws RuntimeException if the call or the start must fail
	 */
	void report(Gap gap);

	/** Return whether the application accepts the gaps of one of these names. */
	default boolean isIntended(List<String> names) {
		return false;
	}

	/** Return the listener of an application, which is looked up at the first gap. */
	static GapListener of(BeanFactory beanFactory) {
		SingletonSupplier<GapListener> listener = SingletonSupplier
			.of(() -> beanFactory.getBeanProvider(GapListener.class).getIfAvailable(GapListener::logging));
		return new GapListener() {
			@Override
			public void report(Gap gap) {
				listener.obtain().report(gap);
			}

			@Override
			public boolean isIntended(List<String> names) {
				return listener.obtain().isIntended(names);
			}
		};
	}

	/** Return a listener for objects outside an application context. */
	static GapListener logging() {
		Set<String> logged = ConcurrentHashMap.newKeySet();
		return (gap) -> {
			String statement = gap.subject() + ": " + gap.problem();
			if (logged.add(statement)) {
				LogFactory.getLog(GapListener.class).warn(statement + ". " + gap.remedy());
			}
		};
	}

}
