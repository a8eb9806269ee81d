package org.lockspring.databases;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.UsesServer;
import org.springframework.dao.ConcurrencyFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * With {@code innodb_snapshot_isolation}, the default since MariaDB 11.6, a transaction
 * cannot lock a row that is newer than its snapshot.
 */
@Tag("slow")
@UsesServer("mariadb")
class SnapshotIsolationTests extends DatabaseFixture {

	private Instance transaction;

	private Instance fenced;

	SnapshotIsolationTests() {
		super(Engine.MARIADB);
	}

	@BeforeAll
	void startApplications() {
		this.transaction = start("transaction", "SET innodb_snapshot_isolation = ON");
		this.fenced = start("jdbc", "SET innodb_snapshot_isolation = ON");
	}

	@ParameterizedTest
	@CsvSource({ "transaction, true", "transaction, false", "jdbc, true", "jdbc, false" })
	void lockAfterAnotherHoldersCommitIsAConcurrencyFailure(String backend, boolean usedBefore) {
		Instance instance = instance(backend);
		String key = newKey();
		if (usedBefore) {
			instance.methods().now(key, Methods.NOTHING);
		}
		Runnable call = () -> instance.methods().now(key, () -> instance.increment(1));
		assertConflict(instance, call, call);
		assertThat(instance.balance(1)).isOne();
	}

	@Test
	void claimAfterAnotherClaimIsAConcurrencyFailure() {
		JdbcFencingGuard guard = this.fenced.get(JdbcFencingGuard.class);
		String resource = newKey();
		guard.claim(resource, new FencingToken(1));
		assertConflict(this.fenced, () -> guard.claim(resource, new FencingToken(2)),
				() -> guard.claim(resource, new FencingToken(3)));
	}

	/** Only the completion record is new, so neither the lock nor the guard objects. */
	@ParameterizedTest
	@ValueSource(strings = { "transaction", "jdbc" })
	void runOnceAfterANewerCompletionRecordIsAConcurrencyFailure(String backend) {
		Instance instance = instance(backend);
		String key = newKey();
		Runnable call = () -> instance.methods().once(key, () -> instance.increment(1));
		call.run();
		this.observer.execute("CREATE OR REPLACE TABLE saved_run AS SELECT * FROM lock_run");
		this.observer.update("DELETE FROM lock_run");
		assertConflict(instance, () -> this.observer.update("INSERT INTO lock_run SELECT * FROM saved_run"), call);
		assertThat(instance.balance(1)).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "transaction", "jdbc" })
	void newKeyIsGrantedToATransactionThatHasRead(String backend) {
		Instance instance = instance(backend);
		instance.inTransaction(() -> {
			instance.increment(1);
			instance.methods().now(newKey(), () -> instance.increment(1));
			instance.methods().once(newKey(), () -> instance.increment(1));
		});
		assertThat(instance.balance(1)).isEqualTo(3);
	}

	private void assertConflict(Instance instance, Runnable rival, Runnable call) {
		assertThatExceptionOfType(ConcurrencyFailureException.class).isThrownBy(() -> instance.inTransaction(() -> {
			instance.balance(1);
			this.callers.complete(rival);
			call.run();
		}));
	}

	private Instance instance(String backend) {
		return backend.equals("jdbc") ? this.fenced : this.transaction;
	}

}
