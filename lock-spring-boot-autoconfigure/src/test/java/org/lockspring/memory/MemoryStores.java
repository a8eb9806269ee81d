package org.lockspring.memory;

import java.util.function.LongSupplier;

/** Gives tests of other packages a store on their own clock. */
public final class MemoryStores {

	private MemoryStores() {
	}

	public static MemoryLockBackend on(LongSupplier clock) {
		return new MemoryLockBackend(clock);
	}

}
