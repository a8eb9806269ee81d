package org.lockspring.memory;

import org.lockspring.backend.LockBackend;
import org.lockspring.fencing.OversizedTokenContract;

class MemoryOversizedTokenTests extends OversizedTokenContract {

	@Override
	protected LockBackend backend() {
		return new MemoryLockBackend();
	}

}
