package org.lockspring.leader;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.LockstepTime;
import org.lockspring.memory.MemoryLockBackend;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

/** When a leadership begins and ends, with a store in memory and a virtual clock. */
@ExtendWith(OutputCaptureExtension.class)
class LeadershipTests {

	private static final String NAME = "virtual";

	private static final Duration TTL = Duration.ofSeconds(12);

	/** The ttl without the allowance for the store's clock: one percent and 2 ms. */
	private static final Duration VALIDITY = Duration.ofMillis(11_878);

	/** The longest pause between two requests for a busy lock. */
	private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

	private static final Duration FIRST_ATTEMPT = Duration.ofMillis(200);

	private final LockstepTime time = new LockstepTime();

	private final MemoryLockBackend store = this.time.store();

	private final List<VirtualCandidate> candidates = new ArrayList<>();

	@AfterEach
	void close() {
		this.candidates.forEach(VirtualCandidate::close);
	}

	private VirtualCandidate candidate() {
		VirtualCandidate candidate = new VirtualCandidate(this.time, this.store,
				LockRequest.of(NAME).withMode(LockMode.CORRECTNESS).withTtl(TTL));
		this.candidates.add(candidate);
		return candidate;
	}

	private VirtualCandidate startCandidate() {
		VirtualCandidate candidate = candidate();
		candidate.start();
		return candidate;
	}

	@Test
	void leadershipIsRenewedWithoutALimitOrAWarning(CapturedOutput output) {
		VirtualCandidate leader = startCandidate();
		this.time.advance(Duration.ofHours(2));
		assertThat(output).doesNotContain("over an hour");
		assertThat(leader.events).singleElement().isInstanceOf(LeadershipGrantedEvent.class);
		assertThat(leader.election.isLeader()).isTrue();
	}

	@Test
	void leaderThatIsCutOffStopsWithAQuarterOfItsLeaseLeftBeforeTheNextOneBegins() {
		VirtualCandidate first = startCandidate();
		VirtualCandidate second = startCandidate();
		// Up to the third renewal
		this.time.advance(TTL);
		first.backend.cutOff = true;
		Duration leading = VALIDITY.minus(VALIDITY.dividedBy(4));
		this.time.expectAfter(leading, () -> !first.isAtWork());
		assertThat(first.election.isLeader()).isFalse();
		assertThat(first.events).hasExactlyElementsOfTypes(LeadershipGrantedEvent.class, LeadershipRevokedEvent.class);
		this.time.advance(TTL.minus(leading).minusNanos(1));
		assertThat(second.events).isEmpty();
		this.time.advance(POLL_INTERVAL);
		assertThat(second.isAtWork()).isTrue();
	}

	@Test
	void campaignGoesOnDuringAnOutageWithASingleWarning(CapturedOutput output) {
		VirtualCandidate candidate = startCandidate();
		for (int outage = 1; outage <= 2; outage++) {
			candidate.backend.cutOff = true;
			this.time.advance(Duration.ofSeconds(30));
			assertThat(candidate.election.isLeader()).isFalse();
			candidate.backend.cutOff = false;
			this.time.advance(Duration.ofSeconds(2));
			assertThat(candidate.isAtWork()).isTrue();
			assertThat(warnings(output)).isEqualTo(outage);
		}
	}

	@Test
	void campaignPausesForASecondAfterAFailure(CapturedOutput output) {
		VirtualCandidate candidate = candidate();
		candidate.backend.cutOff = true;
		candidate.start();
		this.time.expectAfter(FIRST_ATTEMPT, () -> warnings(output) == 1);
		candidate.backend.cutOff = false;
		this.time.expectAfter(Duration.ofSeconds(1), candidate::isAtWork);
	}

	private static long warnings(CapturedOutput output) {
		return output.getOut().lines().filter((line) -> line.contains("cannot lead '" + NAME + "'")).count();
	}

	@Test
	void workUnderWayKeepsTheNextInstanceWaiting() throws Exception {
		VirtualCandidate first = startCandidate();
		VirtualCandidate second = startCandidate();
		CountDownLatch begun = new CountDownLatch(1);
		CountDownLatch end = new CountDownLatch(1);
		Future<Optional<Boolean>> work = start(() -> first.election.execute((lease) -> {
			begun.countDown();
			end.await();
			return lease.isValid() && CurrentLock.fencingToken().equals(lease.fencingToken());
		}));
		begun.await();
		first.election.stop();
		this.time.advance(TTL.multipliedBy(2));
		assertThat(first.election.execute((lease) -> true)).isEmpty();
		assertThat(second.election.execute((lease) -> true)).isEmpty();
		end.countDown();
		assertThat(work.get()).contains(true);
		this.time.advance(POLL_INTERVAL);
		assertThat(second.isAtWork()).isTrue();
	}

	@Test
	void onlyWorkThatAsksForItIsInterrupted() throws Exception {
		VirtualCandidate leader = startCandidate();
		CountDownLatch begun = new CountDownLatch(1);
		Future<Optional<Boolean>> work = start(() -> leader.election.executeInterruptibly((lease) -> {
			begun.countDown();
			try {
				new CountDownLatch(1).await();
				return false;
			}
			catch (InterruptedException ex) {
				return !leader.election.isLeader();
			}
		}));
		begun.await();
		leader.election.stop();
		assertThat(work.get()).contains(true);
		assertThat(leader.election.isRunning()).isFalse();
		leader.start();
		assertThat(leader.isAtWork()).isTrue();
	}

	@Test
	void listenerCanEndTheElection() {
		AtomicReference<LeaderElection> election = new AtomicReference<>();
		List<Object> events = new CopyOnWriteArrayList<>();
		election.set(new LeaderElection(LockRequest.of(NAME),
				new LockTemplate(new MemoryLockBackend(), new LockSettings("app")), (event) -> {
					events.add(event);
					election.get().stop();
				}));
		election.get().start();
		await().until(() -> events.size() == 2);
		assertThat(events).containsExactly(new LeadershipGrantedEvent(NAME, null),
				new LeadershipRevokedEvent(NAME, null));
		assertThat(election.get().isRunning()).isFalse();
	}

	@Test
	void followerStopsWaitingWhenItLearnsOfTheLeader() throws Exception {
		startCandidate();
		Future<Optional<Boolean>> call = startWaitingCall(startCandidate());
		this.time.advance(FIRST_ATTEMPT);
		assertThat(call.get()).isEmpty();
	}

	@Test
	void callWaitsThroughAShortOutageAtTheStart() throws Exception {
		VirtualCandidate candidate = startCutOff();
		Future<Optional<Boolean>> call = startWaitingCall(candidate);
		this.time.advance(Duration.ofSeconds(7));
		candidate.backend.cutOff = false;
		this.time.advance(Duration.ofSeconds(2));
		assertThat(call.get()).contains(true);
	}

	@Test
	void storeThatIsDownCostsTheTimeoutOnce(CapturedOutput output) throws Exception {
		VirtualCandidate candidate = startCutOff();
		Future<Optional<Boolean>> first = startWaitingCall(candidate);
		this.time.advance(Duration.ofSeconds(9));
		Future<Optional<Boolean>> second = startWaitingCall(candidate);
		this.time.advance(Duration.ofSeconds(1));
		assertThat(first.get()).isEmpty();
		assertThat(second.get()).isEmpty();
		// The clock stands still, so a wait would never end
		assertThat(candidate.election.execute((lease) -> true)).isEmpty();
		assertThat(output).containsOnlyOnce("was not decided within 10000 ms");
	}

	@Test
	void interruptEndsTheWaitAndStaysSet() {
		VirtualCandidate candidate = startCutOff();
		Thread.currentThread().interrupt();
		Optional<Boolean> result = candidate.election.executeInterruptibly((lease) -> true);
		assertThat(Thread.interrupted()).isTrue();
		assertThat(result).isEmpty();
	}

	@Test
	void stopEndsTheWait() throws Exception {
		VirtualCandidate candidate = startCutOff();
		Future<Optional<Boolean>> call = startWaitingCall(candidate);
		candidate.election.stop();
		assertThat(call.get()).isEmpty();
	}

	@Test
	void listenerDoesNotWaitForTheElectionThatItHasRestarted() {
		AtomicReference<LeaderElection> election = new AtomicReference<>();
		List<Optional<Boolean>> results = new CopyOnWriteArrayList<>();
		election.set(new LeaderElection(LockRequest.of(NAME),
				new LockTemplate(new MemoryLockBackend(), new LockSettings("app")), (event) -> {
					if (results.isEmpty()) {
						election.get().stop();
						election.get().start();
						results.add(election.get().execute((lease) -> true));
					}
				}));
		election.get().configure(Candidacy.PERMANENT, Duration.ofHours(1));
		election.get().start();
		await().until(() -> !results.isEmpty() && election.get().isLeader());
		assertThat(results).containsExactly(Optional.empty());
		election.get().stop();
	}

	@Test
	void anotherInstanceLeadsAfterAStepDown() {
		VirtualCandidate first = startCandidate();
		VirtualCandidate second = startCandidate();
		assertThat(second.election.stepDown()).isFalse();
		assertThat(first.election.stepDown()).isTrue();
		assertThat(first.election.isLeader()).isFalse();
		this.time.advance(Duration.ofSeconds(30));
		assertThat(second.isAtWork()).isTrue();
		assertThat(first.events).hasExactlyElementsOfTypes(LeadershipGrantedEvent.class, LeadershipRevokedEvent.class);
		second.election.stop();
		this.time.advance(POLL_INTERVAL);
		assertThat(first.isAtWork()).isTrue();
	}

	@Test
	void onlyInstanceLeadsAgainAfterItsAbsence() {
		VirtualCandidate only = startCandidate();
		assertThatIllegalArgumentException().isThrownBy(() -> only.election.stepDown(Duration.ZERO));
		only.election.stepDown(Duration.ofMinutes(1));
		this.time.expectAfter(Duration.ofMinutes(1), only::isAtWork);
	}

	@Test
	void absenceBeginsWhenTheWorkUnderWayHasEnded() {
		VirtualCandidate only = startCandidate();
		only.election.execute((lease) -> {
			only.election.stepDown();
			this.time.advance(Duration.ofSeconds(30));
			return true;
		});
		this.time.advance(Duration.ofSeconds(5));
		assertThat(only.isAtWork()).isFalse();
		this.time.advance(POLL_INTERVAL);
		assertThat(only.isAtWork()).isTrue();
	}

	@Test
	void instanceThatStandsDuringCallsLeavesFiveSecondsAfterTheLastOne() {
		VirtualCandidate guest = candidate();
		guest.election.configure(Candidacy.DURING_CALLS, Duration.ZERO);
		guest.election.start();
		for (int call = 0; call < 2; call++) {
			this.time.advance(Duration.ofSeconds(3));
			assertThat(guest.election.execute((lease) -> {
				await().until(guest::isAtWork);
				this.time.advance(Duration.ofSeconds(6));
				return guest.election.isLeader();
			})).contains(true);
		}
		this.time.expectAfter(Duration.ofSeconds(5), () -> !guest.election.isLeader());
		await().until(() -> guest.events.size() == 2);
	}

	private VirtualCandidate startCutOff() {
		VirtualCandidate candidate = candidate();
		candidate.backend.cutOff = true;
		candidate.start();
		return candidate;
	}

	private static Future<Optional<Boolean>> startWaitingCall(VirtualCandidate candidate) {
		FutureTask<Optional<Boolean>> call = new FutureTask<>(() -> candidate.election.execute((lease) -> true));
		Thread thread = new Thread(call);
		thread.setDaemon(true);
		thread.start();
		await().until(() -> call.isDone() || thread.getState() == Thread.State.WAITING);
		assertThat(call).isNotDone();
		return call;
	}

	private static <T> Future<T> start(Callable<T> work) {
		FutureTask<T> task = new FutureTask<>(work);
		new Thread(task).start();
		return task;
	}

}
