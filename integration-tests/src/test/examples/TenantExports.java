package example;

import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class TenantExports {

	private final LockTemplate locks;

	private final Tenants tenants;

	TenantExports(LockTemplate locks, Tenants tenants) {
		this.locks = locks;
		this.tenants = tenants;
	}

	@PostMapping("/tenant-exports")
	@DistributedLock(key = "export:#{@tenants.current()}", permits = 2, busyMessage = "Two exports are running.")
	public void export() {
		// write the file
	}

	@GetMapping("/tenant-exports/free")
	public int free() {
		return this.locks.availablePermits("export:" + this.tenants.current(), 2);
	}

}
