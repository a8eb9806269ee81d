package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.StoredLock;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.section.AsyncCaller;
import org.lockspring.core.internal.section.PendingSection;
import org.lockspring.core.internal.section.SectionRequest;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Several locks in a store that is asked for them together. */
@Tag("extended")
class LockBatchTests {

	private final VirtualTime time = new VirtualTime();

	private final MemoryLockBackend store = this.time.store();

	private final BulkBackend backend = new BulkBackend(this.store, Runnable::run);

	private final LockTemplate template = template(this.backend);

	private final LockTemplate other = this.time.template(this.store, LongTtl.settings("app"));

	/** The parts of batches that have not reached the store. */
	private final List<Runnable> underWay = new ArrayList<>();

	private LockTemplate template(BulkBackend backend, LeaseParticipant... participants) {
		return this.time.template(backend, LongTtl.settings("app"), List.of(participants), this.time, (event) -> {
		});
	}

	private static List<LockRequest> requests(String... keys) {
		return Stream.of(keys).map(LockRequest::of).toList();
	}

	private static PendingSection begin(LockTemplate template, List<LockRequest> requests) {
		AsyncCaller caller = new AsyncCaller(Runnable::run);
		PendingSection pending = template.sections()
			.open(SectionRequest.of(template.sections().engine(), requests, SectionRequest.Use.CALLBACK, true), caller);
		caller.whenDone(pending::isDone, Thread::onSpinWait);
		return pending;
	}

	private List<String> stored() {
		return this.store.findAll("", 10).stream().map(StoredLock::name).sorted().toList();
	}

	@Test
	void twentyKeysTakeTwoRequestsAndAThousandFive() {
		this.template.executeAll(keys(20), (lease) -> null);
		assertThat(this.backend.batches).extracting(List::size).containsExactly(19);
		assertThat(this.backend.attempts).hasSize(20);
		this.backend.batches.clear();
		this.template.executeAll(keys(1000), (lease) -> null);
		assertThat(this.backend.batches).extracting(List::size).containsExactly(250, 250, 250, 249);
	}

	@Test
	void readersAndPermitsAreAskedForAlone() {
		List<LockRequest> requests = new ArrayList<>(requests("a", "b", "c", "e", "f"));
		requests.add(LockRequest.of("d").withPermits(2));
		requests.add(LockRequest.of("g").withShared(true));
		BulkBackend sharing = new BulkBackend(this.store, Runnable::run) {
			@Override
			public boolean supportsSharedLocks() {
				return true;
			}
		};
		template(sharing).executeAll(requests, (lease) -> null);
		assertThat(sharing.batches).containsExactly(List.of("app:{b}", "app:{c}"), List.of("app:{e}", "app:{f}"));
	}

	private static List<LockRequest> keys(int count) {
		return IntStream.range(0, count).mapToObj((i) -> LockRequest.of("k" + i)).toList();
	}

	@Test
	void releasesAreAwaitedTogether() {
		this.backend.releaseAnswers = new CompletableFuture<>();
		CheckedThread caller = new CheckedThread(() -> this.template
			.executeAll(keys(20).stream().map((key) -> key.withMode(LockMode.CORRECTNESS)).toList(), (lease) -> null));
		caller.start();
		await().until(() -> this.backend.released.size() == 20);
		assertThat(caller.isAlive()).isTrue();
		this.backend.releaseAnswers.complete(null);
		caller.assertSucceeds();
	}

	@Test
	void refusedCallKeepsNothingAndReportsOnlyTheLocksUpToTheBusyOne() {
		List<String> events = new ArrayList<>();
		LockTemplate observed = template(this.backend, new LeaseHooks() {
			@Override
			public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
				return (event) -> events.add(request.key() + " " + event);
			}
		});
		try (LockLease held = this.other.acquireDetached(LockRequest.of("b"))) {
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> observed.executeAll(requests("a", "b", "c", "d"), (lease) -> null))
				.satisfies((ex) -> assertThat(ex.getKey()).isEqualTo("b"));
			assertThat(stored()).containsExactly(held.name());
		}
		assertThat(this.backend.batches).hasSize(1);
		assertThat(events).containsExactly("a WAITING", "b WAITING", "a ACQUIRED", "a RELEASED", "b BUSY");
	}

	@Test
	void callerWaitsWithoutAnyOtherLock() {
		LockLease held = this.other.acquireDetached(LockRequest.of("c"));
		PendingSection pending = begin(this.template,
				requests("a", "b", "c", "d").stream().map((key) -> key.withWaitTime(Duration.ofMinutes(1))).toList());
		assertThat(stored()).containsExactly(held.name());
		held.close();
		this.time.advance(Duration.ofSeconds(1));
		assertThat(pending.get().leases()).hasSize(4);
		assertThat(this.backend.batches).hasSize(2).allSatisfy((names) -> assertThat(names).isSorted());
		pending.get().leave(null);
	}

	@Test
	void oneOfTwoCallsRunsAlthoughTheirBatchesHaveRefusedEachOther() {
		BulkBackend slow = new BulkBackend(this.store, this.underWay::add);
		slow.releaseAnswers = new CompletableFuture<>();
		PendingSection first = begin(template(slow), requests("a", "x", "y"));
		PendingSection second = begin(template(slow), requests("b", "x", "y"));
		// The first call gets x, and the second y
		Stream.of(0, 3).forEach((i) -> this.underWay.get(i).run());
		slow.onRequest = () -> {
			// Its release of y is under way when the first call is refused
			if (slow.released.contains("app:{y}") && this.underWay.size() == 4) {
				this.underWay.remove(1).run();
			}
		};
		this.underWay.get(2).run();
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(first::get);
		assertThat(second.isDone()).isFalse();
		slow.releaseAnswers.complete(null);
		assertThat(second.get().leases()).hasSize(3);
		second.get().leave(null);
	}

	@Test
	void cancelledCallReleasesWhatIsGrantedBeforeAndAfterwards() {
		LockTemplate slow = template(new BulkBackend(this.store, this.underWay::add));
		PendingSection pending = begin(slow, requests("a", "b", "c"));
		this.underWay.get(1).run();
		pending.cancel();
		assertThatExceptionOfType(CancellationException.class).isThrownBy(pending::get);
		this.underWay.get(0).run();
		assertThat(stored()).isEmpty();
		assertThat(slow.isIdle()).isTrue();
	}

	@Test
	void locksOfAnUnansweredBatchAreWithdrawn() {
		LockTemplate cutOff = template(new BulkBackend(this.store, Runnable::run) {
			@Override
			public List<CompletionStage<Acquisition>> acquireAll(List<LockAttempt> attempts) {
				assertThat(super.acquireAll(attempts)).hasSize(3);
				throw new LockUnavailableException("The response was lost", null, true);
			}
		});
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> cutOff.executeAll(requests("a", "b", "c", "d"), (lease) -> null));
		assertThat(stored()).isEmpty();
	}

}
