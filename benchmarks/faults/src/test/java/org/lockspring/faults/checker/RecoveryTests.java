package org.lockspring.faults.checker;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class RecoveryTests {

	@Test
	void everyWorkloadHasALockAgain() {
		Histories history = new Histories().held("a", "counter", 0, 1, 10, 1L)
			.held("b", "counter", 900, 1499, 1500, 2L)
			.held("c", "tickets", 1100, 1101, 1102, 2L);
		assertThat(Promise.LIVENESS.violations(history.build())).isEmpty();
	}

	@Test
	void workloadThatIsRefusedForTooLongIsFound() {
		Histories history = new Histories().held("a", "counter", 0, 1, 10, 1L)
			.held("b", "tickets", 1100, 1101, 1102, 2L)
			.refused("c", 1500, 1510)
			.held("d", "counter", 1511, 1512, 1600, 2L);
		assertThat(Promise.LIVENESS.violations(history.build()))
			.containsExactly("No lock for 'counter' within 500 ms after the faults: c still failed with Busy");
	}

	@Test
	void workloadThatNeverGetsALockAgainIsFound() {
		Histories history = new Histories().held("a", "counter", 0, 900, 1600, 1L);
		assertThat(Promise.LIVENESS.violations(history.build()))
			.containsExactly("No lock for 'counter' after the faults");
	}

	@Test
	void slowWorkerIsNoViolation() {
		Histories history = new Histories().refused("a", 1499, 2000)
			.held("b", "counter", 900, 9000, 9100, 1L)
			.refused("c", 8900, 9001);
		assertThat(Promise.LIVENESS.violations(history.build())).isEmpty();
	}

	@Test
	void holderThatIsSlowToBeginIsNoViolation() {
		Histories history = new Histories().held("a", "counter", 1100, 9000, 9100, 1L).refused("b", 5000, 6000);
		assertThat(Promise.LIVENESS.violations(history.build())).isEmpty();
	}

	@Test
	void recoveryBeginsWhenASlowHolderHasFinished() {
		Histories history = new Histories().held("a", "counter", 0, 900, 5000, 1L)
			.refused("b", 5499, 5510)
			.held("c", "counter", 5600, 5601, 5700, 2L);
		assertThat(Promise.LIVENESS.violations(history.build())).isEmpty();
		assertThat(Promise.LIVENESS.violations(history.refused("d", 5500, 5510).build())).hasSize(1);
	}

	@Test
	void workerNeedsALockFromTheStoreWhileItsOldConnectionsAreSilent() {
		Histories history = new Histories().silent(0, 9000)
			.held("handed over", "counter", 100, 101, 102, 1L)
			.refused("refused", 2000, 3000)
			.held("late", "counter", 8000, 9001, 9002, 3L);
		assertThat(Promise.RECONNECTION.violations(history.build()))
			.containsExactly("No lock for w during the silence");
		assertThat(Promise.RECONNECTION.violations(history.held("new", "counter", 4000, 4001, 4002, 2L).build()))
			.isEmpty();
	}

	@Test
	void entryThatIsLeftIsFound() {
		assertThat(Promise.NOTHING_LEFT.violations(new Histories().build())).isEmpty();
		assertThat(Promise.NOTHING_LEFT.violations(new Histories().left("x").build()))
			.containsExactly("Left in the store: x");
	}

}
