package org.lockspring.mongodb;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.model.CreateCollectionOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.ValidationOptions;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.BlockingBulkContract;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.UsesServer;

import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("slow")
@UsesServer("mongodb")
class MongoBulkTests extends BlockingBulkContract {

	private final AtomicInteger commands = new AtomicInteger();

	private final MongoClient client = MongoClients.create(MongoClientSettings.builder()
		.applyConnectionString(
				new ConnectionString("mongodb://" + MongoServer.shared().address() + "/?directConnection=true"))
		.addCommandListener(new CommandListener() {

			@Override
			public void commandStarted(CommandStartedEvent event) {
				MongoBulkTests.this.commands.incrementAndGet();
			}

		})
		.build());

	private final MongoDatabaseFactory database = new SimpleMongoClientDatabaseFactory(this.client,
			MongoServer.shared().newDatabase().getMongoDatabase().getName());

	private final MongoLockBackend backend = new MongoLockBackend(this.database, LongTtl.VALUE, LongTtl.VALUE);

	@AfterEach
	void close() {
		this.client.close();
	}

	@Override
	protected LockBackend backend() {
		return this.backend;
	}

	@Override
	protected int requests() {
		return this.commands.getAndSet(0);
	}

	@Override
	protected int requestsForTwenty() {
		return 2;
	}

	@Test
	void failedWriteRefusesOnlyItsOwnKey() {
		this.database.getMongoDatabase()
			.createCollection(LockCollection.NAME, new CreateCollectionOptions()
				.validationOptions(new ValidationOptions().validator(Filters.ne("_id", "k0001"))));
		assertThat(acquireAll(attempts("k", 3))).hasExactlyElementsOfTypes(Acquisition.Granted.class,
				Acquisition.Refused.class, Acquisition.Granted.class);
	}

	@Test
	void attemptsWhoseHoldersCannotBeReadCanBeWithdrawn() {
		MongoServer.shared()
			.admin(Document.parse("""
					{ configureFailPoint: 'failCommand', mode: { times: 1 },
					  data: { failCommands: ['find'], errorCode: 13, namespace: '%s.lock_entry' } }"""
				.formatted(this.database.getMongoDatabase().getName())));
		List<LockAttempt> attempts = attempts("k", 3);
		assertWithdrawn(attempts, bulk().acquireAll(attempts));
	}

}
