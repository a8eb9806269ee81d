package org.lockspring.databases;

import java.time.Instant;
import java.util.List;
import java.util.StringJoiner;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockRun;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** The latest runs are found without reading the whole table {@code lock_run}. */
@Tag("slow")
class LatestRunsTests {

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final int KEYS = 200;

		private static final int PERIODS = 100;

		private final StoredNames names = new StoredNames(Instance.NAMESPACE);

		private Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		/** The runs of each key are newer than those of the key before it. */
		@BeforeAll
		void insertRuns() {
			// With one connection, the session's counters include the store's queries
			this.instance = closeAtTheEnd(new Instance(Instance.pool(this.database, 1), "transaction"));
			Instant first = Instant.parse("2020-01-01T00:00:00.001Z");
			for (int key = 0; key < KEYS; key++) {
				StringJoiner rows = new StringJoiner(", ");
				for (int period = 0; period < PERIODS; period++) {
					rows.add("('%s', '%2$s', 'COMMITTED', 'test', '%2$s', 1)".formatted(this.names.of("job:" + key),
							first.plusSeconds((long) key * PERIODS + period)));
				}
				this.observer.update(
						"INSERT INTO lock_run (name, period, outcome, instance, started_at, millis) VALUES " + rows);
			}
			this.observer.execute("ANALYZE TABLE lock_run");
		}

		@Test
		void latestRunsOfTheNamespace() {
			assertThat(latest(this.names.prefix(), 101)).hasSize(101)
				.isSortedAccordingTo((one, other) -> other.startedAt().compareTo(one.startedAt()))
				.first()
				.extracting(LockRun::key)
				.isEqualTo(this.names.of("job:" + (KEYS - 1)));
		}

		@ParameterizedTest
		@ValueSource(ints = { 0, KEYS - 1 })
		void lastRunOfOneKey(int key) {
			assertThat(latest(this.names.of("job:" + key), 1)).extracting(LockRun::startedAt)
				.containsExactly(Instant.parse("2020-01-01T00:00:00.001Z").plusSeconds((key + 1L) * PERIODS - 1));
		}

		@Test
		void namespaceWithoutRuns() {
			assertThat(latest(new StoredNames("other").prefix(), 101)).isEmpty();
		}

		private List<LockRun> latest(String prefix, int limit) {
			long before = rowsRead();
			List<LockRun> runs = this.instance.get(RunStore.class).latest(prefix, limit);
			assertThat(rowsRead() - before).as("rows read").isLessThan(KEYS * PERIODS / 10);
			return runs;
		}

		private long rowsRead() {
			return sum(this.instance.jdbc(), "SHOW SESSION STATUS LIKE 'Handler_read%'");
		}

	}

}
