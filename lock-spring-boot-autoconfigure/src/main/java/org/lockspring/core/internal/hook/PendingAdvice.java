package org.lockspring.core.internal.hook;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * The application's advice that runs between a lease and its method. It may choose the
 * database, so the work that prepares a database for the lease has to follow it.
 */
public final class PendingAdvice {

	private static final ThreadLocal<@Nullable PendingAdvice> acquiring = new ThreadLocal<>();

	private final Map<Object, Runnable> postponed = new LinkedHashMap<>(4);

	/** Return whether the thread is acquiring leases that such advice follows. */
	public static boolean isPresent() {
		return acquiring.get() != null;
	}

	/**
	 * Run work after the advice.
	 * @param subject replaces earlier work for an equal one, as after a second
	 * acquisition
	 * @return {@code false} if there is no such advice, so that the work will not run
	 */
	public static boolean postpone(Object subject, Runnable work) {
		PendingAdvice advice = acquiring.get();
		if (advice != null) {
			advice.postponed.remove(subject);
			advice.postponed.put(subject, work);
		}
		return advice != null;
	}

	/** Note that the thread begins to acquire the leases. */
	public void begin() {
		acquiring.set(this);
	}

	/** Note that it has them, or has failed. */
	public void end() {
		acquiring.remove();
	}

	/** Return the work, in the order in which it was postponed. */
	public Collection<Runnable> postponed() {
		return this.postponed.values();
	}

}
