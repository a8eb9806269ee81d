package org.lockspring.sample.lab;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.sample.lab.Verdict.Outcome;

import static org.assertj.core.api.Assertions.assertThat;

class HotKeyScenarioTests {

	@ParameterizedTest
	@CsvSource({ "0, 0", "100, 0", "0, 100" })
	void seriesWithoutThroughputHasNoRatio(long with, long without) {
		Verdict verdict = HotKeyScenario.compare(with, without);
		assertThat(verdict.outcome()).isEqualTo(Outcome.FAILED);
		assertThat(verdict.text()).doesNotContain("NaN", "Infinity").contains("Run it again");
	}

	@Test
	void throughputsAreCompared() {
		Verdict verdict = HotKeyScenario.compare(300, 100);
		assertThat(verdict.outcome()).isEqualTo(Outcome.SAFE);
		assertThat(verdict.text()).containsPattern("3.0 times");
	}

	@Test
	@Timeout(60)
	void callerRetriesAfterTheStoreHasTimedOut() throws InterruptedException {
		CountDownLatch pause = new CountDownLatch(1);
		AtomicInteger calls = new AtomicInteger();
		RuntimeException timeout = new LockUnavailableException("Timed out", null, true);
		Instance.compete(1, () -> {
			if (calls.incrementAndGet() == 1) {
				throw timeout;
			}
			pause.countDown();
		}, pause, (throughput) -> {
		});
		assertThat(calls).hasValue(2);
	}

}
