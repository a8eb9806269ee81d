package org.lockspring.messaging.internal;

import java.util.function.Predicate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;

import static org.assertj.core.api.Assertions.assertThat;

class RefusalPauseTests {

	private final Throwable busy = new LockNotAcquiredException("busy", "key", null);

	private final Throwable outage = new LockUnavailableException("down", null, true);

	private long now;

	private long stopsAt = Long.MAX_VALUE;

	@ParameterizedTest
	@CsvSource({ "0, 50", "1, 100", "4, 800", "5, 1000", "64, 1000", "2147483647, 1000" })
	void briefPauseDoublesUpToASecond(int streak, long millis) {
		assertThat(pause((key) -> true).briefly(streak)).isTrue();
		assertThat(this.now).isEqualTo(millis);
	}

	@ParameterizedTest
	@CsvSource({ "0, 0, 50", "0, 7, 6400", "0, 99, 60000", "4100, 0, 4200", "4100, 99, 4200", "999999, 0, 60000" })
	void longPauseEndsWithTheLockOrDoublesIfThatIsUnseen(long heldUntil, int streak, long millis) {
		assertThat(pause((key) -> key.equals("key") && this.now < heldUntil).untilFree(streak, this.busy)).isTrue();
		assertThat(this.now).isEqualTo(millis);
	}

	@Test
	void onlyTheRefusalOfAnOutageWaitsForAStoreThatIsDown() {
		RefusalPause pause = pause((key) -> {
			if (this.now < 3050) {
				throw new LockUnavailableException("down", null, true);
			}
			return true;
		});
		pause.untilFree(0, this.busy);
		assertThat(this.now).isEqualTo(50);
		pause.untilFree(0, this.outage);
		assertThat(this.now).isEqualTo(3050);
	}

	@Test
	void pauseEndsWithItsContainer() {
		this.stopsAt = 300;
		assertThat(pause((key) -> true).untilFree(0, this.busy)).isFalse();
		assertThat(this.now).isEqualTo(300);
	}

	private RefusalPause pause(Predicate<String> held) {
		return new RefusalPause(() -> this.now < this.stopsAt, held, (millis) -> this.now += millis);
	}

}
