package org.lockspring.databases;

import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockUnavailableException;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.Pgpool;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Pgpool detaches its primary if one of its server connections is terminated. */
@Tag("slow")
@UsesServer({ "postgresql", "pgpool" })
@ExtendWith(OutputCaptureExtension.class)
class PgpoolTests extends DatabaseFixture {

	private static final String TAKEOVERS = "lock.fencing.jdbc.terminate-stale-transactions=true";

	private static final String BRIEF_CLAIMS = "lock.fencing.claim-timeout=2s";

	private static final String NO_FSYNC = "lock.intended.unmet-assumption=database-durability";

	/** With a space, so that it does not match the name of a logger. */
	private static final String PGPOOL = " Pgpool";

	private DriverManagerDataSource pgpool;

	PgpoolTests() {
		super(Engine.POSTGRESQL);
	}

	@BeforeAll
	void startPgpool() {
		this.pgpool = Pgpool.inFrontOf(this.observer.queryForObject("SELECT current_database()", String.class));
	}

	@Test
	void nothingIsEndedBehindPgpool(CapturedOutput output) {
		try (Instance stalled = start(this.database, TAKEOVERS);
				Instance successor = start(this.pgpool, TAKEOVERS, BRIEF_CLAIMS)) {
			assertStaysBlocked(stalled, successor, output);
			assertThat(messages(output, "WARN")).filteredOn((message) -> message.contains(PGPOOL))
				.satisfiesExactly((report) -> assertThat(report).contains("lock.intended.driver-setting"),
						(blocked) -> assertThat(blocked).contains("is blocked by an open transaction"));
		}
	}

	@Test
	void directSuccessorSparesAHolderWithDefaultSettingsBehindPgpool(CapturedOutput output) {
		try (Instance stalled = start(this.pgpool);
				Instance successor = start(this.database, TAKEOVERS, BRIEF_CLAIMS)) {
			assertStaysBlocked(stalled, successor, output);
		}
	}

	@Test
	void takeoversAreOffByDefaultBehindPgpoolAndTheLogSaysWhy(CapturedOutput output) {
		try (Instance stalled = start(this.pgpool, NO_FSYNC);
				Instance successor = start(this.pgpool, NO_FSYNC, BRIEF_CLAIMS)) {
			assertStaysBlocked(stalled, successor, output);
			assertThat(messages(output, "WARN")).filteredOn((message) -> !message.contains("was lost while held"))
				.singleElement()
				.asString()
				.contains("is blocked by an open transaction")
				.contains(PGPOOL);
			assertThat(messages(output, "INFO")).filteredOn((message) -> message.contains(PGPOOL))
				.as("one verdict for each instance")
				.hasSize(2);
		}
	}

	private Instance start(DriverManagerDataSource route, String... properties) {
		Instance instance = new Instance(Instance.pool(route, 2), "jdbc", properties);
		// From its second call on, a method claims only in its transaction
		instance.methods().now(newKey(), Methods.NOTHING);
		return instance;
	}

	private void assertStaysBlocked(Instance stalled, Instance successor, CapturedOutput output) {
		String key = newKey();
		Holder holder = this.callers.hold((pause) -> stalled.methods().now(key, () -> {
			stalled.add(1, 1);
			pause.run();
		}));
		successor.expire(key);
		this.callers.start(() -> successor.methods().now(key, Methods.NOTHING))
			.assertFailsWith(LockUnavailableException.class);
		holder.commit();
		assertThat(successor.balance(1)).isOne();
		assertThat(output).doesNotContain("has ended the database connection");
		assertThat(Pgpool.isPrimaryAttached()).as("the primary is attached").isTrue();
	}

	private static Stream<String> messages(CapturedOutput output, String level) {
		return output.getAll().lines().filter((line) -> line.contains(" " + level + " "));
	}

}
