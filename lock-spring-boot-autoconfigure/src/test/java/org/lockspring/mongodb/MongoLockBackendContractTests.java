package org.lockspring.mongodb;

import java.time.Duration;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.lockspring.LockBackendContract;
import org.lockspring.backend.LockBackend;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mongodb")
class MongoLockBackendContractTests extends LockBackendContract {

	private static LockBackend backend;

	@BeforeAll
	static void connect() {
		backend = new MongoLockBackend(MongoServer.shared().newDatabase(), Duration.ofDays(7), Duration.ofSeconds(20));
	}

	@Override
	protected int rounds() {
		return Repetitions.count(6, super.rounds());
	}

	@Override
	protected LockBackend backend() {
		return backend;
	}

}
