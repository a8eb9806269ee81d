package org.lockspring.mongodb;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockBackendContract;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The contract on a replica set of three, whose primary was killed under a lock. */
@Tag("slow")
@UsesServer("mongodb")
class MongoFailoverContractTests extends LockBackendContract {

	private static List<MongoServer> members;

	private static SimpleMongoClientDatabaseFactory database;

	private static LockBackend backend;

	private static LockEntry survivor;

	@BeforeAll
	static void failOver() {
		members = MongoServer.startReplicaSet(3);
		database = new SimpleMongoClientDatabaseFactory(MongoServer.uri(members));
		backend = new MongoLockBackend(database, Duration.ofDays(7), Duration.ofMinutes(1));
		survivor = Entries.granted(backend, attemptOf("first"));
		MongoServer.primary(members).kill();
		// Waits for the election, which would otherwise outlast a short ttl. A renewal
		// that times out is repeated, as the library would do
		Ownership renewed = await().atMost(Duration.ofMinutes(3))
			.ignoreExceptionsMatching((ex) -> ex instanceof LockUnavailableException failure && failure.isRetryable())
			.until(() -> Entries.renew(survivor, LongTtl.VALUE), Objects::nonNull);
		assertThat(renewed).isEqualTo(Ownership.HELD);
	}

	@AfterAll
	static void stop() throws Exception {
		database.destroy();
		members.forEach(MongoServer::close);
	}

	@Override
	protected int rounds() {
		return Repetitions.count(8, super.rounds());
	}

	@Override
	protected LockBackend backend() {
		return backend;
	}

	@Test
	void newPrimaryKnowsTheLockAndItsToken() {
		assertThat(Entries.acquire(backend, attemptOf("second"))).isInstanceOf(Acquisition.Busy.class);
		assertThat(survivor.release().toCompletableFuture().join()).isEqualTo(Ownership.HELD);
		assertThat(Entries.granted(backend, attemptOf("third")).fencingToken().value())
			.isGreaterThan(survivor.fencingToken().value());
	}

	private static LockAttempt attemptOf(String owner) {
		return new LockAttempt("shop:{survivor}", owner, LockMode.CORRECTNESS, LongTtl.VALUE, "'survivor'");
	}

}
