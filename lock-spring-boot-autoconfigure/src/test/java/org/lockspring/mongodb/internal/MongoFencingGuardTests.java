package org.lockspring.mongodb.internal;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.GuardedResourceContract;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("slow")
@UsesServer("mongodb")
@ExtendWith(OutputCaptureExtension.class)
class MongoFencingGuardTests extends GuardedResourceContract {

	private static final String NAME = "app:{k}";

	private static final Duration LONG = Duration.ofMinutes(10);

	private static final FencingToken OLDER = new FencingToken(1, "$a");

	private static final FencingToken NEWER = new FencingToken(2, "$b");

	private final MongoDatabaseFactory database = MongoServer.shared().newDatabase();

	private final MongoTemplate mongo = new MongoTemplate(this.database);

	private final TransactionTemplate transactions = new TransactionTemplate(
			new MongoTransactionManager(this.database));

	private final MongoFencingGuard guard = new MongoFencingGuard(this.database, LONG, LONG, new Reporter());

	private final MongoCollection<Document> fences = this.database.getMongoDatabase().getCollection("lock_fence");

	@Override
	protected Resource create() {
		String name = this.mongo.insert(new Counter(UUID.randomUUID().toString(), 0)).id();
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				AtomicLong read = new AtomicLong();
				return List.of(() -> claim(name, token), () -> read.set(number()),
						() -> write(new Counter(name, read.get() + 1), token));
			}

			@Override
			public long number() {
				return read(name);
			}

		};
	}

	private void claim(String name, FencingToken token) {
		this.guard.claim(name, token);
	}

	private long read(String name) {
		return this.mongo.findById(name, Counter.class).value();
	}

	private void write(Counter counter, FencingToken token) {
		this.transactions.executeWithoutResult((status) -> {
			this.guard.claimInTransaction(counter.id(), token, false);
			this.mongo.save(counter);
		});
	}

	@Test
	void equalTokenIsAcceptedOnlyFromTheSameOrAnUnknownAcquisition() {
		claim(NAME, NEWER);
		claim(NAME, NEWER);
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> claim(NAME, new FencingToken(2, "other")))
			.withMessageContaining("same token")
			.satisfies((ex) -> assertThat(ex.getNewest()).isEqualTo(NEWER));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> claim(NAME, new FencingToken(1)));
		claim(NAME, new FencingToken(2));
		claim(NAME, NEWER);
	}

	@Test
	void openTransactionKeepsOutANewInstanceOnlyForItsOwnKey() {
		claim(NAME, OLDER);
		this.transactions.executeWithoutResult((status) -> {
			this.guard.claimInTransaction(NAME, OLDER, false);
			elsewhere(() -> {
				MongoFencingGuard started = new MongoFencingGuard(this.database, Duration.ofSeconds(1), LONG,
						new Reporter());
				started.claim("app:{other}", NEWER);
				assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> started.claim(NAME, NEWER))
					.withMessageContainingAll(NAME, "transactionLifetimeLimitSeconds")
					.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
				assertThatExceptionOfType(CannotAcquireLockException.class)
					.isThrownBy(() -> write(new Counter(NAME, 1), NEWER));
			});
		});
		claim(NAME, NEWER);
		// The message's remedy
		MongoServer.shared().admin(Document.parse("{ setParameter: 1, transactionLifetimeLimitSeconds: 60 }"));
	}

	@Test
	void repetitionFailsOnceMongoDbHasAbortedTheTransaction() {
		this.transactions.executeWithoutResult((status) -> {
			Runnable repetition = this.guard.claimInTransaction(NAME, OLDER, false);
			elsewhere(repetition);
			MongoServer.shared().admin(new Document("killAllSessions", List.of()));
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(repetition::run);
			status.setRollbackOnly();
		});
	}

	@Test
	void eachDocumentExpiresAfterTheLongestRetentionOfThoseWhoClaimedIt() {
		MongoFencingGuard forgetful = new MongoFencingGuard(this.database, LONG, Duration.ofSeconds(1), new Reporter());
		claim("other:{k}", OLDER);
		claim("shared:{k}", OLDER);
		forgetful.claim("shared:{k}", NEWER);
		forgetful.claim(NAME, OLDER);
		MongoServer.expireUntil(() -> this.fences.countDocuments(Filters.eq(NAME)) == 0);
		assertThat(this.fences.distinct("_id", String.class)).containsExactlyInAnyOrder("other:{k}", "shared:{k}");
	}

	@Test
	void deniedIndexIsReportedOnceAndClaimsWork(CapturedOutput output) {
		deny("createIndexes");
		claim(NAME, OLDER);
		claim(NAME, NEWER);
		assertThat(output).containsOnlyOnce(FenceCollection.CREATE_INDEX);
	}

	@Test
	void deniedClaimIsPermanent() {
		deny("findAndModify");
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> claim(NAME, OLDER))
			.withMessageContaining("find, insert and update")
			.satisfies((ex) -> assertThat(ex.isRetryable()).isFalse());
	}

	@Test
	void settingsAreChecked() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> new MongoFencingGuard(this.database, Duration.ZERO, LONG, new Reporter()))
			.withMessageContaining("lock.fencing.claim-timeout");
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> new MongoFencingGuard(this.database, LONG, Duration.ofMillis(999), new Reporter()))
			.withMessageContaining("lock.fencing.mongodb.retention");
	}

	/** Let the server respond to the next such command with 'Unauthorized'. */
	private static void deny(String command) {
		MongoServer.shared()
			.admin(new Document("configureFailPoint", "failCommand").append("mode", new Document("times", 1))
				.append("data", new Document("failCommands", List.of(command)).append("errorCode", 13)));
	}

	private static void elsewhere(Runnable task) {
		CompletableFuture.runAsync(task).join();
	}

	record Counter(String id, long value) {
	}

}
