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
	void leadershipIsRenewedWithoutALimit() {
		VirtualCandidate leader = startCandidate();
		this.time.advance(new LockSettings("app").maxHold().multipliedBy(2));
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
		this.time.expectAfter(Duration.ofSeconds(5), () -> warnings(output) == 1);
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

	private static <T> Future<T> start(Callable<T> work) {
		FutureTask<T> task = new FutureTask<>(work);
		new Thread(task).start();
		return task;
	}

}
