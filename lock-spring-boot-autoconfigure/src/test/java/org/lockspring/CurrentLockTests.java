package org.lockspring;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** Compares the bindings of a thread with a plain list. */
class CurrentLockTests {

	private static final List<String> KEYS = List.of("a", "b", "c");

	@Test
	void scopesCanBeClosedInAnyOrderAndMoreThanOnce() {
		List<LockLease> leases = new ArrayList<>();
		for (int i = 0; i < 6; i++) {
			LockLease lease = mock();
			given(lease.key()).willReturn(KEYS.get(i % KEYS.size()));
			leases.add(lease);
		}
		Random random = new Random(1);
		List<Bound> all = new ArrayList<>();
		List<Bound> open = new ArrayList<>();
		for (int step = 0; step < 1000; step++) {
			if (open.isEmpty() || random.nextInt(10) < 4) {
				LockLease lease = leases.get(random.nextInt(leases.size()));
				open.add(0, new Bound(lease, CurrentLock.bind(lease)));
				all.add(open.get(0));
			}
			else {
				List<Bound> candidates = (random.nextInt(4) == 0) ? all : open;
				Bound closed = candidates.get(random.nextInt(candidates.size()));
				closed.scope().close();
				open.remove(closed);
			}
			assertBound(open.stream().map(Bound::lease).toList());
		}
		open.forEach((bound) -> bound.scope().close());
		assertBound(List.of());
	}

	private static void assertBound(List<LockLease> expected) {
		assertThat(CurrentLock.leases()).isEqualTo(expected);
		for (String key : KEYS) {
			assertThat(CurrentLock.leases(key))
				.isEqualTo(expected.stream().filter((lease) -> lease.key().equals(key)).toList());
		}
		if (!expected.isEmpty()) {
			assertThat(CurrentLock.lease()).isSameAs(expected.get(0));
		}
	}

	private record Bound(LockLease lease, CurrentLock.Scope scope) {
	}

}
