package org.lockspring.testing;

import java.time.Duration;

import org.lockspring.core.LockSettings;

/**
 * The ttl for every test that waits, unless its subject is expiry or renewal. The default
 * ttl is shorter than {@linkplain PatientAwaitility a test waits}, so a lock that was
 * never released would be free in time.
 */
public final class LongTtl {

	/** Far above any wait. Not even a renewal is due within one {@code await()}. */
	public static final Duration VALUE = Duration.ofMinutes(10);

	/** The ttl as an application property. */
	public static final String PROPERTY = "lock.ttl=" + VALUE;

	private LongTtl() {
	}

	/** Return the default settings with this ttl. */
	public static LockSettings settings(String namespace) {
		return new LockSettings(namespace, VALUE, Duration.ZERO);
	}

}
