package org.lockspring.upgrade;

import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockOperations;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The readers of {@link LedgerProgram}. */
@RestController
class SharedReaders {

	private final Deque<LockLease> leases = new ConcurrentLinkedDeque<>();

	private final LockOperations locks;

	SharedReaders(LockOperations locks) {
		this.locks = locks;
	}

	@GetMapping("/shared/acquire")
	public String acquire(String key) {
		// With equal ttls, two readers could be one to the store
		Duration ttl = Duration.ofHours(1L + this.leases.size());
		this.leases.add(this.locks
			.acquireDetached(LockRequest.of(key).withShared(true).withTtl(ttl).withWaitTime(Duration.ZERO)));
		return "shared";
	}

	@GetMapping("/shared/release")
	public String release() {
		this.leases.remove().close();
		return "released";
	}

}
