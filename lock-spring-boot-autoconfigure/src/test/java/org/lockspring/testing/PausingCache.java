package org.lockspring.testing;

import org.springframework.cache.concurrent.ConcurrentMapCache;

/** The cache {@code balances}, in which one caller can pause before it stores a value. */
public final class PausingCache extends ConcurrentMapCache {

	private volatile Runnable pause;

	public PausingCache() {
		super("balances");
	}

	/** Run something before the next value is stored; nothing for {@code null}. */
	public void beforeNextPut(Runnable meanwhile) {
		this.pause = meanwhile;
	}

	@Override
	public void put(Object key, Object value) {
		Runnable meanwhile = this.pause;
		this.pause = null;
		if (meanwhile != null) {
			meanwhile.run();
		}
		// The text of Spring's placeholder is of no use in a comparison
		super.put(key, (value != null) ? value : "null");
	}

}
