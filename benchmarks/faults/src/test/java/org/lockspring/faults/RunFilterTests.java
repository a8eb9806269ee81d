package org.lockspring.faults;

import java.nio.file.Path;
import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.faults.matrix.Cell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class RunFilterTests {

	@ParameterizedTest
	@ValueSource(strings = { "redis/pause", "jdbc, redis/pause", "redis/pause,control/" })
	void prefixWithoutARunIsRejectedWithTheChoices(String only) {
		assertThatIllegalArgumentException().isThrownBy(() -> plan(only))
			.withMessageContainingAll("no run matches 'redis/pause'.", "- redis/{", "worker-pause", "no-fencing");
	}

	@ParameterizedTest
	@ValueSource(strings = { ",", "jdbc,,etcd" })
	void emptyPrefixIsRejected(String only) {
		assertThatIllegalArgumentException().isThrownBy(() -> plan(only)).withMessageContaining("no run matches ''");
	}

	@Test
	void shortCampaignPlansEveryRunThatWasAskedFor() {
		assertThat(plan("redis/cut, jdbc/cut,shedlock/worker").cells()).extracting(Cell::name)
			.containsExactlyInAnyOrder("redis/cut", "jdbc/cut", "shedlock/worker-pause");
	}

	private static Plan plan(String only) {
		return Plan.of(new Settings(Duration.ofSeconds(1), null, 7, only, Path.of("unused")));
	}

}
