package org.lockspring.core;

import java.time.Duration;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.internal.ManagedLease;

import static org.assertj.core.api.Assertions.assertThat;

/** The requests that keep the lock of a submission after its call. */
@Tag("extended")
class SubmissionRequestCountTests {

	private static final Duration WITHIN = Duration.ofMinutes(1);

	private static final LockRequest SUBMISSION = SubmissionRequests.of("Orders.place")
		.withTtl(WITHIN)
		.withMinHold(WITHIN);

	private final VirtualTime time = new VirtualTime();

	private final ControlledBackend backend = new ControlledBackend(this.time.store());

	private final LockTemplate template = this.time.template(this.backend, new LockSettings("app"));

	@AfterEach
	void close() {
		this.template.close();
	}

	@Test
	void entryWithTheWholeTtlNeedsNoFurtherRequest() {
		run(SUBMISSION, Duration.ofSeconds(1));
		this.time.advance(WITHIN.minusSeconds(1).minusMillis(1));
		assertThat(isHeld()).isTrue();
		assertThat(this.backend.attempts).hasSize(1);
		assertThat(this.backend.renewals).isEmpty();
		assertThat(this.backend.released).isEmpty();
		this.time.advance(Duration.ofMillis(1));
		assertThat(isHeld()).isFalse();
	}

	@Test
	void longerEntryIsShortenedInCaseTheProcessEnds() {
		run(SUBMISSION.withTtl(WITHIN.multipliedBy(2)), Duration.ZERO);
		assertEndsWithoutItsProcess(WITHIN);
	}

	@Test
	void renewedEntryIsShortenedInCaseTheProcessEnds() {
		run(SUBMISSION, WITHIN.dividedBy(2));
		assertEndsWithoutItsProcess(WITHIN.dividedBy(2));
	}

	@Test
	void entryWhoseRenewalHasNoResponseIsShortened() {
		this.template.execute(SUBMISSION, (lease) -> {
			this.backend.afterRenewal = () -> {
				throw new IllegalStateException("lost");
			};
			this.time.advance(WITHIN.dividedBy(2));
			this.backend.afterRenewal = () -> {
			};
			return true;
		});
		assertEndsWithoutItsProcess(WITHIN.dividedBy(2));
	}

	@Test
	void failedSubmissionIsReleasedAtOnce() {
		this.template.execute(SUBMISSION, (lease) -> {
			ManagedLease.of(lease).withdrawUse();
			return true;
		});
		assertThat(isHeld()).isFalse();
	}

	@Test
	void otherLockGetsItsMargin() {
		run(LockRequest.of("job").withTtl(WITHIN).withMinHold(WITHIN), Duration.ZERO);
		assertThat(this.backend.renewals).containsExactly(WITHIN.plusMillis(500));
	}

	private void run(LockRequest request, Duration work) {
		this.template.execute(request, (lease) -> {
			this.time.advance(work);
			return true;
		});
	}

	private void assertEndsWithoutItsProcess(Duration rest) {
		this.backend.cutOff = true;
		this.time.advance(rest.minusMillis(1));
		assertThat(isHeld()).isTrue();
		this.time.advance(Duration.ofSeconds(1));
		assertThat(isHeld()).isFalse();
	}

	private boolean isHeld() {
		return !this.backend.store.findAll("", 1).isEmpty();
	}

}
