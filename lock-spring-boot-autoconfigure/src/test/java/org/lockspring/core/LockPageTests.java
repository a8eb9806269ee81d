package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.HeldLocks.HeldLock;
import org.lockspring.core.internal.queue.LocalSelection;
import org.lockspring.core.internal.queue.LockPage;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;

/** A page equals that part of the whole list, and few other locks are described. */
@Tag("extended")
class LockPageTests {

	private final VirtualTime time = new VirtualTime();

	private final MemoryLockBackend store = this.time.store();

	private final LockSettings settings = LongTtl.settings("app");

	private final LockTemplate template = this.time.template(this.store, this.settings);

	private final HeldLocks stored = new HeldLocks(new LockBackends(this.store, this.store), this.settings);

	private final List<LockLease> leases = new ArrayList<>();

	@AfterEach
	void close() {
		this.leases.forEach(LockLease::close);
		this.template.close();
	}

	@Test
	void fewLocalLocksBesideThePageAreDescribed() {
		for (int i = 0; i < 2000; i++) {
			hold(LockRequest.of("k" + Integer.toHexString(Integer.reverse(i))));
		}
		assertThat(described(null, 10)).isBetween(10, 200);
		assertThat(described("k0", 10)).isOne();
		assertThat(described(null, 0)).isZero();
		assertThat(new LockPager().local(this.template, null, 10).total()).isEqualTo(2000);
	}

	@Test
	void localPageEqualsTheStartOfTheSortedList() {
		for (int i = 0; i < 3; i++) {
			hold(LockRequest.of("plain" + i));
			hold(LockRequest.of("shared").withShared(true));
			hold(LockRequest.of("permit").withPermits(3));
			hold(LockRequest.of("long".repeat(100)).withPermits(3));
			hold(LockRequest.of("long".repeat(100) + i));
			hold(LockRequest.of("{%#}" + i));
		}
		List<LocalLock> all = this.template.locks()
			.stream()
			.sorted(Comparator.comparing(LocalLock::elapsed).reversed())
			.toList();
		assertThat(all).hasSize(18);
		for (int size = 0; size <= all.size(); size++) {
			assertThat(new LockPager().local(this.template, null, size))
				.isEqualTo(new LockPage<>(all.subList(0, size), all.size(), false));
		}
		for (LocalLock one : all) {
			assertThat(new LockPager().local(this.template, one.key(), 100).locks())
				.isEqualTo(all.stream().filter((lock) -> lock.key().equals(one.key())).toList());
		}
	}

	@Test
	void youngHolderDisplacesAnOldWaiter() {
		LockRequest request = LockRequest.of("k").withMode(LockMode.EFFICIENCY);
		LocalLock waiter = new LocalLock(request, "a", null, null, Duration.ofHours(1), Duration.ZERO, 0, null);
		LocalLock holder = new LocalLock(request, "b", "owner", null, Duration.ZERO, Duration.ZERO, 0, null);
		LocalSelection selection = new LocalSelection(null, 1);
		List.of(waiter, holder, waiter).forEach(selection::offer);
		assertThat(selection.first()).containsExactly(holder);
		assertThat(selection.described()).containsExactly(waiter, holder);
		assertThat(selection.total()).isEqualTo(3);
	}

	@Test
	void onlyTheOwnersOnTheStoredPageAreParsed() {
		String unparsable = "app since 2026-13-01T00:00:00Z 1";
		// By their stored names, the escaped keys would come first
		store("a", unparsable);
		store("{", "app since 2026-12-01T00:00:00Z 1");
		store("}", unparsable);
		LockPage<HeldLock> page = new LockPager().stored(this.stored, 10, 1, 1);
		assertThat(page.locks()).containsExactly(this.stored.find("{").orElseThrow());
		assertThat(page.total()).isEqualTo(3);
		assertThat(page.capped()).isFalse();
	}

	private void store(String key, String owner) {
		assertThat(this.store
			.acquire(new LockAttempt(new StoredNames("app").of(key), owner, LockMode.EFFICIENCY, LongTtl.VALUE, key)))
			.isCompleted();
	}

	private void hold(LockRequest request) {
		this.leases.add(this.template.acquireDetached(request));
		// Some are of the same age
		this.time.advance(Duration.ofNanos(600_000));
	}

	private int described(String key, int size) {
		LocalSelection selection = new LocalSelection(key, size);
		this.template.select(selection);
		return selection.described().size();
	}

}
