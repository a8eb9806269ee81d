package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.time.Instant;

import org.junit.jupiter.api.Test;
import org.lockspring.LockHolder;
import org.lockspring.core.LockSettings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** An owner is unique, names the instance, and fits into every store. */
class OwnersTests {

	@Test
	void ownerIsUniqueAndNamesTheInstance() {
		Owners owners = new Owners("orders since 1999 (pid 17)");
		String owner = owners.get();
		assertThat(owners.get()).isNotEqualTo(owner);
		LockHolder holder = Owners.holder(owner, Duration.ofSeconds(18));
		assertThat(holder.instance()).isEqualTo("orders since 1999 (pid 17)");
		assertThat(holder.since()).isBetween(Instant.now().minusSeconds(10), Instant.now());
		assertThat(holder.remaining()).isEqualTo(Duration.ofSeconds(18));
	}

	@Test
	void timeIsThatOfTheAcquisition() {
		Owners owners = new Owners("orders");
		Instant first = Owners.holder(owners.get(), null).since();
		await().until(() -> Owners.holder(owners.get(), null).since().isAfter(first));
	}

	@Test
	void longestNameFits() {
		String application = "ü".repeat(1000);
		assertThat(new LockSettings("x".repeat(100)).instance()).startsWith("x".repeat(100) + "@");
		assertThat(new Owners(LockSettings.defaultInstance(application)).get()).matches("[ -~]{100,255}");
		assertThat(new Owners("x".repeat(180)).get()).hasSizeLessThanOrEqualTo(255);
	}

	@Test
	void entryOfAnotherProgramHasAnUnknownHolder() {
		for (String owner : new String[] { "", "5e1f1f6e-2f5b-4f0e-9a39-1d2b6a3d9f10", "a since yesterday b" }) {
			assertThat(Owners.holder(owner, null)).isEqualTo(new LockHolder(LockHolder.UNKNOWN, null, null));
		}
	}

}
