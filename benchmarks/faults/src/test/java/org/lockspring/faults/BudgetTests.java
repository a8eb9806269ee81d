package org.lockspring.faults;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.faults.matrix.Backend;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Kind;
import org.lockspring.faults.matrix.Matrix;
import org.lockspring.faults.nemesis.Nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class BudgetTests {

	@ParameterizedTest
	@CsvSource({ "60, 8, 3", "180, 8, 3", "180, 50, 20", "600, 50, 20", "3600, 50, 20" })
	void overshootIsAtMostTheRecoveryOfTheLastRun(int seconds, int startup, int recovery) {
		for (int seed = 0; seed < 10; seed++) {
			VirtualCampaign campaign = new VirtualCampaign(seconds, seed, "");
			campaign.startup = Duration.ofSeconds(startup);
			campaign.recovery = Duration.ofSeconds(recovery);
			assertThat(campaign.run().isPassed()).isTrue();
			assertThat(campaign.budget.used().toSeconds()).isBetween(seconds / 2L, (long) seconds + recovery);
			assertThat(campaign.turns).noneMatch(List::isEmpty);
		}
	}

	@Test
	void slowMachineChecksTheMinimumAndNamesTheRest() {
		VirtualCampaign campaign = new VirtualCampaign(60, 7, "");
		campaign.startup = Duration.ofSeconds(100);
		Summary summary = campaign.run();
		assertThat(campaign.runs()).extracting(Cell::kind).containsExactly(Kind.CONTROL, Kind.CORRECTNESS);
		assertThat(summary.isPassed()).isTrue();
		assertThat(summary.gaps()).contains("not run", "- etcd/{", "no-fencing").doesNotContain("stale-context");
		assertThat(summary.line(campaign.budget, 7)).contains("Faults: 2 of ", "115 s of 60 s");
	}

	@Test
	void smallBudgetIsSpreadOverBackendsAndControls() {
		VirtualCampaign campaign = new VirtualCampaign(180, 7, "");
		campaign.run();
		assertThat(campaign.runs().stream().map(Cell::backend).distinct()).hasSizeGreaterThanOrEqualTo(6);
		assertThat(campaign.runs()).filteredOn((cell) -> cell.kind() == Kind.CONTROL).hasSizeGreaterThanOrEqualTo(4);
	}

	@Test
	void differentSeedsReachEveryBackendAndEveryControl() {
		List<Cell> runs = new ArrayList<>();
		for (int seed = 0; seed < 50; seed++) {
			VirtualCampaign campaign = new VirtualCampaign(180, seed, "");
			campaign.startup = Duration.ofSeconds(40);
			campaign.run();
			runs.addAll(campaign.runs());
		}
		assertThat(runs).containsAll(RunFilter.matching("control/"))
			.extracting(Cell::backend)
			.contains(Backend.values());
	}

	@Test
	void largeBudgetRunsEverythingOnce() {
		VirtualCampaign campaign = new VirtualCampaign(3600, 7, "");
		assertThat(campaign.run().gaps()).isEmpty();
		assertThat(campaign.runs()).containsExactlyInAnyOrderElementsOf(Matrix.cells());
		assertThat(campaign.turns).hasSameSizeAs(Backend.values())
			.allSatisfy((turn) -> assertThat(turn.subList(0, turn.size() - 1))
				.noneMatch((cell) -> cell.kind() == Kind.CORRECTNESS && cell.nemesis() == Nemesis.STORE_EMPTY));
	}

	@Test
	void controlThatRunsOutOfTimeIsUndecided() {
		VirtualCampaign campaign = new VirtualCampaign(120, 7, "control/no-fencing,control/plain-incr");
		campaign.breaksPromise = (cell) -> cell.name().equals("control/plain-incr");
		Summary summary = campaign.run();
		assertThat(summary.isPassed()).isTrue();
		assertThat(campaign.budget.used()).isLessThanOrEqualTo(campaign.recovery.plusSeconds(120));
		assertThat(summary.gaps()).contains("Undecided", "control/{no-fencing}");
		assertThat(summary.line(campaign.budget, 7)).contains("1 undecided", "2 of 3 tried", "no promise checked");
	}

	@Test
	void controlThatUsesUpItsAttemptsFails() {
		VirtualCampaign campaign = new VirtualCampaign(3600, 7, "");
		Cell missed = RunFilter.matching("control/busy-ignored").get(0);
		campaign.breaksPromise = campaign.breaksPromise.and((cell) -> !cell.equals(missed));
		assertThat(campaign.run().isPassed()).isFalse();
		assertThat(campaign.progress.attempts(missed)).isEqualTo(Progress.MAX_ATTEMPTS);
		assertThat(campaign.progress.pending()).isEmpty();
	}

	@Test
	void smallBudgetDoesNotExcuseCheckersThatCatchNothing() {
		VirtualCampaign campaign = new VirtualCampaign(60, 7, "");
		campaign.breaksPromise = (cell) -> false;
		assertThat(campaign.run().isPassed()).isFalse();
	}

	@Test
	void violationFails() {
		VirtualCampaign campaign = new VirtualCampaign(60, 7, "");
		campaign.breaksPromise = (cell) -> true;
		assertThat(campaign.run().isPassed()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "redis/cut", "shedlock" })
	void campaignWithoutASuccessfulOperationFails(String only) {
		VirtualCampaign campaign = new VirtualCampaign(60, 7, only);
		campaign.successes = 0;
		Summary summary = campaign.run();
		assertThat(summary.isPassed()).isFalse();
		assertThat(summary.line(campaign.budget, 7)).contains("NOTHING CHECKED").doesNotContain("0 violations");
	}

	@Test
	void stuckCampaignIsAbandonedAtTheMaximumOvershoot() {
		AtomicLong now = new AtomicLong();
		Budget budget = new Budget(Duration.ofHours(1), now::get);
		now.set(Budget.MAX_OVERSHOOT.plusHours(1).toNanos());
		Semaphore server = new Semaphore(0);
		assertThatExceptionOfType(TimeoutException.class)
			.isThrownBy(() -> budget.enforce(server::acquireUninterruptibly))
			.withMessageContaining("5 minutes after faults.duration");
		server.release();
	}

	@Test
	void durationBelowASecondIsRejected() {
		assertThatIllegalArgumentException().isThrownBy(() -> new Budget(Duration.ofMillis(60), () -> 0));
	}

}
