package org.lockspring.faults.checker;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HoldersTests {

	@Test
	void oneAfterTheOtherIsNoOverlap() {
		Histories history = new Histories().held("a", "counter", 0, 1, 10, 1L).held("b", "counter", 2, 10, 20, 2L);
		assertThat(Promise.ONE_VALID_HOLDER.violations(history.build())).isEmpty();
		assertThat(Holders.duplicates(history.build())).isZero();
	}

	@Test
	void twoThatAreValidAtOnceAreFound() {
		Histories history = new Histories().held("a", "counter", 0, 1, 10, 1L).held("b", "counter", 2, 9, 20, 2L);
		assertThat(Promise.ONE_VALID_HOLDER.violations(history.build())).singleElement()
			.asString()
			.contains("held by a, and b got it");
		assertThat(Holders.duplicates(history.build())).isOne();
	}

	@Test
	void whoKnowsThatHeLostItIsOnlyADuplicate() {
		Histories history = new Histories().held("a", "counter", 0, 1, 10, 1L, false)
			.held("b", "counter", 2, 9, 20, 2L);
		assertThat(Promise.ONE_VALID_HOLDER.violations(history.build())).isEmpty();
		assertThat(Holders.duplicates(history.build())).isOne();
	}

	@Test
	void longHolderIsComparedWithAllThatComeAfter() {
		Histories history = new Histories().held("a", "counter", 0, 1, 100, 1L)
			.held("b", "counter", 2, 110, 120, 2L)
			.held("c", "counter", 2, 50, 60, 3L);
		assertThat(Promise.ONE_VALID_HOLDER.violations(history.build())).hasSize(1);
	}

	@Test
	void readersMayOverlap() {
		Histories history = new Histories().held("a", "readers", 0, 1, 10, null)
			.held("b", "readers", 0, 2, 20, null)
			.held("c", "writers", 0, 20, 30, 1L);
		assertThat(Promise.ONE_VALID_HOLDER.violations(history.build())).isEmpty();
		assertThat(Holders.duplicates(history.build())).isZero();
	}

	@Test
	void writerBesideAReaderIsFoundWhicheverCameFirst() {
		Histories history = new Histories().held("a", "readers", 0, 1, 100, null)
			.held("b", "writers", 0, 10, 30, 1L)
			.held("c", "readers", 0, 20, 25, null);
		assertThat(Promise.ONE_VALID_HOLDER.violations(history.build())).satisfiesExactly(
				(first) -> assertThat(first).contains("held by a, and b got it"),
				(second) -> assertThat(second).contains("held by b, and c got it"));
	}

	@Test
	void jobRunsAgainOnlyAfterItsShortestHold() {
		Histories history = new Histories().held("a", "job", 0, 1, 10, 1L).held("b", "job", 500, 593, 610, 2L);
		assertThat(Promise.MIN_HOLD.violations(history.build())).isEmpty();
	}

	@Test
	void jobThatRunsAgainTooSoonIsFound() {
		Histories history = new Histories().held("a", "job", 0, 1, 10, 1L).held("b", "job", 500, 591, 610, 2L);
		assertThat(Promise.MIN_HOLD.violations(history.build())).singleElement()
			.asString()
			.contains("b ran at most 591.0 ms after a");
	}

	@Test
	void jobThatStallsAfterItsGrantMayBeginRightAfterItsSuccessor() {
		Histories history = new Histories().held("stalled", "job", 0, 2290, 2320, 1L, false)
			.held("next", "job", 2150, 2170, 2180, 2L);
		assertThat(Promise.MIN_HOLD.violations(history.build())).isEmpty();
	}

	@Test
	void stalledJobDoesNotHideOneThatRunsAgainTooSoon() {
		Histories history = new Histories().held("stalled", "job", 0, 2290, 2320, 1L, false)
			.held("a", "job", 2150, 2170, 2180, 2L)
			.held("b", "job", 2400, 2410, 2420, 3L);
		assertThat(Promise.MIN_HOLD.violations(history.build())).singleElement()
			.asString()
			.contains("b ran at most 260.0 ms after a");
	}

}
