package org.lockspring.upgrade;

import java.time.Duration;

import org.lockspring.core.NamedLocks;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The named locks of {@link LedgerProgram}. */
@RestController
class NamedEditors {

	private final NamedLocks locks;

	NamedEditors(NamedLocks locks) {
		this.locks = locks;
	}

	@GetMapping("/named/acquire")
	public String acquire(String key, String name) {
		return this.locks.acquire(key, name, Duration.ofHours(1)).name();
	}

	@GetMapping("/named/release")
	public String release(String key, String name) {
		return String.valueOf(this.locks.release(key, name));
	}

}
