package org.lockspring.mongodb;

import java.time.Duration;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockBackendContract;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.mongodb.MongoDatabaseFactory;

import static org.assertj.core.api.Assertions.assertThat;

/** The oldest supported version, as embedded test servers start it. */
@Tag("slow")
@UsesServer("mongodb-oldest")
class OldestMongoTests extends LockBackendContract {

	private static MongoServer server;

	private static LockBackend backend;

	@BeforeAll
	static void start() {
		server = MongoServer.startOldest("--nojournal");
		backend = new MongoLockBackend(server.newDatabase(), Duration.ofDays(7), Duration.ofSeconds(20));
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@Override
	protected int rounds() {
		return Repetitions.count(6, super.rounds());
	}

	@Override
	protected LockBackend backend() {
		return backend;
	}

	@Test
	void onlyTheMissingJournalIsReported() {
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
			.withBean(MongoDatabaseFactory.class, server::newDatabase)
			.withPropertyValues("lock.on-mistake=fail")
			.run((context) -> {
				context.getBean(LockTemplate.class).execute("job", (lease) -> "ran");
				assertThat(LockMistakes.of(context).listWithSuspected()).singleElement()
					.asString()
					.contains("without a journal");
			});
	}

}
