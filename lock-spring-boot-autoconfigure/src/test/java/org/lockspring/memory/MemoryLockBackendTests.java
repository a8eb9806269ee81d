package org.lockspring.memory;

import org.junit.jupiter.api.Tag;
import org.lockspring.backend.LockBackend;
import org.lockspring.LockBackendContract;

@Tag("extended")
class MemoryLockBackendTests extends LockBackendContract {

	private final LockBackend backend = new MemoryLockBackend();

	@Override
	protected LockBackend backend() {
		return this.backend;
	}

}
