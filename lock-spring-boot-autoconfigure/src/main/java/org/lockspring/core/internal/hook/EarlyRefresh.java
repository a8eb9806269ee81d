package org.lockspring.core.internal.hook;

import java.util.Optional;

import org.jspecify.annotations.Nullable;

/**
 * A refresh of the caller's data before the transaction of a 'transaction' lock begins.
 * On MySQL and MariaDB, a refresh under the lock would start the transaction's snapshot,
 * so that inner locks are refused although the application has read nothing. The early
 * one is as good if nobody has held the lock in between.
 */
public final class EarlyRefresh {

	private final Runnable refresh;

	private boolean current;

	public EarlyRefresh(Runnable refresh) {
		this.refresh = refresh;
	}

	/** Return that of a critical section, if it has one. */
	public static Optional<EarlyRefresh> of(Object carrier) {
		return Optional.ofNullable((carrier instanceof Carrier known) ? known.earlyRefresh() : null);
	}

	/** Refresh, and return whether that has succeeded. */
	public boolean run() {
		try {
			this.refresh.run();
			return true;
		}
		catch (RuntimeException ex) {
			// The refresh under the lock decides, and the lock may be busy anyway
			return false;
		}
	}

	/** Note whether the locks had no holder between the refresh and their acquisition. */
	public void setCurrent(boolean current) {
		this.current = current;
	}

	/** Return whether the refresh under the lock can be left out. */
	public boolean isCurrent() {
		return this.current;
	}

	/** A critical section. */
	public interface Carrier {

		/** Return {@code null} if the caller keeps no data. */
		@Nullable EarlyRefresh earlyRefresh();

	}

}
