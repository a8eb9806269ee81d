package org.lockspring.core.internal.lease;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockRequest;
import org.lockspring.core.ControlledBackend;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.VirtualTime;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/** What the log says about lost locks. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class LossLogTests {

	private static final Duration TTL = Duration.ofSeconds(10);

	private final VirtualTime time = new VirtualTime();

	private final ControlledBackend store = new ControlledBackend(this.time.store());

	private final LockTemplate template = this.time.template(this.store, new LockSettings("app"));

	@AfterEach
	void close() {
		this.template.close();
	}

	@Test
	void lossIsLoggedOnceWhileTheJobRunsWithTheErrorOfItsRenewal(CapturedOutput output) {
		this.template.execute(request(0), (lease) -> {
			cutOff(TTL);
			assertThat(warnings(output)).singleElement()
				.asString()
				.contains("'job:0'", "Its last renewal has failed", "The store is cut off");
			return null;
		});
		assertThat(warnings(output)).hasSize(1);
	}

	@Test
	void errorOfAnEarlierRenewalIsNotBlamed(CapturedOutput output) {
		this.template.acquireDetached(request(0).withMaxHold(TTL));
		cutOff(TTL.dividedBy(2));
		this.time.advance(TTL.multipliedBy(2));
		assertThat(warnings(output)).singleElement().asString().doesNotContain("renewal");
	}

	@Test
	void tenThousandLossesAreCountedAndDoNotHideALaterOne(CapturedOutput output) {
		for (int i = 0; i < 10_000; i++) {
			this.template.acquireDetached(request(i).withAutoRenew(false));
		}
		this.time.advance(Duration.ofMinutes(2));
		assertThat(warnings(output)).hasSize(13).last().asString().contains("10000 lost locks");
		this.template.acquireDetached(request(0));
		cutOff(TTL);
		assertThat(warnings(output)).hasSize(14);
	}

	private void cutOff(Duration duration) {
		this.store.cutOff = true;
		this.time.advance(duration);
		this.store.cutOff = false;
	}

	private static LockRequest request(int job) {
		return LockRequest.of("job:" + job).withTtl(TTL);
	}

	private static List<String> warnings(CapturedOutput output) {
		return output.getAll().lines().filter((line) -> line.matches(".*WARN.*'job:.*was lost.*")).toList();
	}

}
