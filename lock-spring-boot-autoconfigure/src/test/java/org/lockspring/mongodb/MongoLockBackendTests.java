package org.lockspring.mongodb;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Collation;
import com.mongodb.client.model.CollationStrength;
import com.mongodb.client.model.CreateCollectionOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.SteppedClock;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

@Tag("slow")
@UsesServer("mongodb")
@ExtendWith(OutputCaptureExtension.class)
class MongoLockBackendTests {

	private static final String NAME = "$app:{$key}";

	private static final Duration LONG = LongTtl.VALUE;

	private static final Duration SECOND = Duration.ofSeconds(1);

	private final MongoDatabaseFactory database = MongoServer.shared().newDatabase();

	private final MongoLockBackend backend = new MongoLockBackend(this.database, LONG, LONG);

	@Test
	void ownersThatLookLikeFieldsStayText() {
		LockEntry first = Entries.granted(this.backend, attempt("$first"));
		assertThat(Entries.acquire(this.backend, attempt("$owner"))).isInstanceOfSatisfying(Acquisition.Busy.class,
				(busy) -> assertThat(busy.owner()).isEqualTo("$first"));
		assertThat(release(first)).isEqualTo(Ownership.HELD);
	}

	@Test
	void listReadsReleasedLocksInWindows() {
		List<String> names = IntStream.range(0, 6500).mapToObj("app:{%04d}"::formatted).toList();
		documents(this.database).insertMany(names.stream().map((name) -> new Document("_id", name)).toList());
		List<String> held = IntStream.of(0, 1999, 2000, 2001, 6499).mapToObj(names::get).toList();
		held.forEach((name) -> Entries.granted(this.backend, attempt(name, LONG)));
		this.database.getMongoDatabase().runCommand(new Document("profile", 2));
		assertThat(this.backend.findAll("app:{", 100)).extracting(StoredLock::name).isEqualTo(held);
		assertThat(this.backend.findAll("app:{", 3)).hasSize(3);
		assertThat(this.database.getMongoDatabase()
			.getCollection("system.profile")
			.distinct("keysExamined", Integer.class)).isNotEmpty().allMatch((keys) -> keys < 2100);
	}

	@Test
	void handOverReplacesOnlyItsPredecessor() {
		LockEntry first = Entries.granted(this.backend, attempt());
		assertThat(first.isTransferable()).isTrue();
		LockEntry second = Entries.granted(this.backend.handOver(first, attempt()).toCompletableFuture().join());
		assertThat(second.fencingToken().value()).isGreaterThan(first.fencingToken().value());
		assertThat(this.backend.handOver(first, attempt()).toCompletableFuture().join())
			.isInstanceOf(Acquisition.Busy.class);
	}

	@Test
	void indexDeletesNeitherAHeldLockNorATokenThatIsAheadOfTheClock() {
		LockBackend forgetful = new MongoLockBackend(this.database, SECOND, LONG);
		Entries.renew(Entries.granted(forgetful, attempt("held", Duration.ofSeconds(2))), LONG);
		forgetful.raiseToken("raised", (1L << 62) - 1);
		assertThat(Entries.granted(forgetful, attempt("raised", Duration.ofMillis(10))).fencingToken().value())
			.isEqualTo(1L << 62);
		Entries.granted(forgetful, attempt(NAME, Duration.ofSeconds(2)));
		MongoServer.expireUntil(() -> documents(this.database).countDocuments(Filters.eq(NAME)) == 0);
		assertThat(documents(this.database).distinct("_id", String.class)).containsExactlyInAnyOrder("held", "raised");
	}

	@Test
	void tokenIncreasesAfterItsDocumentIsDeletedAndTheClockStepsBack() {
		assumeThat(SteppedClock.isAvailable()).isTrue();
		SteppedClock clock = new SteppedClock();
		try (MongoServer server = MongoServer.start(clock)) {
			MongoDatabaseFactory stepped = server.newDatabase();
			LockBackend forgetful = new MongoLockBackend(stepped, SECOND, Duration.ofMinutes(1));
			LockEntry first = Entries.granted(forgetful, attempt(NAME, Duration.ofMillis(10)));
			await().until(() -> documents(stepped).countDocuments() == 0);
			clock.step(Duration.ofMinutes(-1));
			LockEntry second = Entries.granted(forgetful, attempt());
			assertThat(second.fencingToken().value()).isGreaterThan(first.fencingToken().value());
			release(second);
			clock.step(Duration.ofMinutes(-2));
			assertThat(Entries.granted(forgetful, attempt()).fencingToken().value())
				.isGreaterThan(second.fencingToken().value());
		}
	}

	@Test
	void standaloneServerHasLocksButMustKeepItsClock() {
		try (MongoServer server = MongoServer.startStandalone()) {
			LockBackend standalone = new MongoLockBackend(server.newDatabase(), LONG, LONG);
			LockEntry first = Entries.granted(standalone, attempt());
			release(first);
			assertThat(Entries.granted(standalone, attempt()).fencingToken().value())
				.isGreaterThan(first.fencingToken().value());
			assertThat(standalone.assumptions(LockMode.CORRECTNESS)).last()
				.extracting(Assumption::finding, Assumption::evidence)
				.containsExactly(Assumption.Finding.UNCHECKED, "a standalone server");
		}
		assertThat(this.backend.assumptions(LockMode.CORRECTNESS)).last()
			.extracting(Assumption::finding)
			.isEqualTo(Assumption.Finding.HOLDS);
	}

	@Test
	void lockSurvivesTheRollbackOfTheCallersTransaction() {
		new TransactionTemplate(new MongoTransactionManager(this.database)).executeWithoutResult((status) -> {
			Entries.granted(this.backend, attempt());
			status.setRollbackOnly();
		});
		assertThat(this.backend.find(NAME)).isNotNull();
	}

	@Test
	void factoryThatIsBoundToASessionIsRefused() {
		try (MongoClient client = MongoClients.create(uri(MongoServer.shared().port()));
				ClientSession session = client.startSession()) {
			LockBackend bound = new MongoLockBackend(factory(client).withSession(session), LONG, LONG);
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> bound.acquire(attempt()))
				.withMessageContaining("session");
		}
	}

	@Test
	void concernsAndReadPreferenceOfTheApplicationAreIgnored() {
		List<BsonDocument> commands = new CopyOnWriteArrayList<>();
		MongoClientSettings settings = MongoClientSettings.builder()
			.applyConnectionString(new ConnectionString("mongodb://" + MongoServer.shared().address()
					+ "/?replicaSet=rs&w=0&readPreference=secondary&readConcernLevel=snapshot"))
			.addCommandListener(new CommandListener() {
				@Override
				public void commandStarted(CommandStartedEvent event) {
					commands.add(event.getCommand().clone());
				}
			})
			.build();
		try (MongoClient client = MongoClients.create(settings)) {
			LockBackend careless = new MongoLockBackend(factory(client), LONG, Duration.ofSeconds(20));
			release(Entries.granted(careless, attempt()));
			commands.clear();
			release(Entries.granted(careless, attempt()));
			assertThat(commands).extracting((command) -> command.get("writeConcern"))
				.hasSize(2)
				.containsOnly(BsonDocument.parse("{ w: 'majority', j: true }"));
			assertThat(careless.find(NAME)).isNull();
			assertThat(commands.get(2).get("readConcern")).isEqualTo(BsonDocument.parse("{ level: 'local' }"));
		}
	}

	@Test
	void entryStaysInTheDatabaseOfItsTenant() {
		AtomicReference<MongoDatabaseFactory> tenant = new AtomicReference<>();
		try (MongoClient client = MongoClients.create(uri(MongoServer.shared().port()))) {
			LockBackend routed = new MongoLockBackend(new SimpleMongoClientDatabaseFactory(client, "unused") {
				@Override
				public MongoDatabase getMongoDatabase() {
					return Objects.requireNonNull(tenant.get(), "no tenant").getMongoDatabase();
				}
			}, LONG, LONG);
			tenant.set(this.database);
			LockEntry entry = Entries.granted(routed, attempt());
			assertThat(entry.isTransferable()).isFalse();
			tenant.set(MongoServer.shared().newDatabase());
			Entries.granted(routed, attempt());
			assertThat(Entries.renew(entry, LONG)).isEqualTo(Ownership.HELD);
			tenant.set(null);
			assertThat(release(entry)).isEqualTo(Ownership.HELD);
			assertThat(routed.supportsProbe()).isFalse();
			assertRefused(routed, false, "no tenant");
		}
	}

	@Test
	void collectionWithACollationIsRefused() {
		Collation ignoreCase = Collation.builder().locale("en").collationStrength(CollationStrength.PRIMARY).build();
		this.database.getMongoDatabase()
			.createCollection("lock_entry", new CreateCollectionOptions().collation(ignoreCase));
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> this.backend.acquire(attempt()))
			.withMessageContaining("collation");
	}

	@Test
	void lostResponseOfARetryableWriteIsRecovered() {
		try (FaultProxy proxy = FaultProxy.to("127.0.0.1", MongoServer.shared().port());
				MongoClient client = MongoClients.create(uri(proxy.port()))) {
			LockBackend proxied = new MongoLockBackend(factory(client), LONG, Duration.ofMinutes(1));
			proxy.onlyRequestsWith("findAndModify").cutAfterRequest();
			LockEntry entry = Entries.granted(proxied, attempt());
			assertThat(this.backend.find(NAME).token()).isEqualTo(entry.fencingToken().value());
			proxy.onlyRequestsWith("updates").cutAfterRequest();
			assertThat(release(entry)).isEqualTo(Ownership.HELD);
		}
	}

	@Test
	void delayedRequestTimesOutAndIsWithdrawnWhenItArrives() {
		try (FaultProxy proxy = FaultProxy.to("127.0.0.1", MongoServer.shared().port());
				MongoClient client = MongoClients.create(uri(proxy.port()))) {
			LockBackend proxied = new MongoLockBackend(factory(client), LONG, Duration.ofSeconds(3));
			LockAttempt late = attempt();
			proxy.onlyRequestsWith("findAndModify").holdRequests();
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> proxied.acquire(late))
				.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
			assertThat(proxied.withdraw(late).toCompletableFuture().join()).isFalse();
			LockEntry between = Entries.granted(this.backend, attempt());
			release(between);
			proxy.releaseRequests();
			assertThat(await().until(() -> this.backend.find(NAME), Objects::nonNull).token())
				.isGreaterThan(between.fencingToken().value());
			assertThat(proxied.withdraw(late).toCompletableFuture().join()).isTrue();
			assertThat(this.backend.find(NAME)).isNull();
		}
	}

	@Test
	void serverThatIsDownIsNotAwaitedForEver() {
		try (MongoClient client = MongoClients.create(uri(FreePorts.next()) + "&serverSelectionTimeoutMS=600000")) {
			LockBackend down = new MongoLockBackend(factory(client), LONG, Duration.ofMillis(100));
			await().untilAsserted(() -> assertRefused(down, true, "lock.mongodb.timeout"));
			assertThat(down.assumptions(LockMode.CORRECTNESS)).extracting(Assumption::finding)
				.containsOnly(Assumption.Finding.UNCHECKED);
		}
	}

	@Test
	void duplicateKeyIsRetried() {
		failNext("findAndModify", 11000);
		assertThat(Entries.ifFree(this.backend, attempt())).isPresent();
	}

	@Test
	void deniedWriteIsPermanent() {
		failNext("findAndModify", 13);
		assertRefused(this.backend, false, "find, insert, update");
	}

	@ParameterizedTest
	@ValueSource(ints = { 2, 115, 168, 40324 })
	void requestThatTheServerNeverAcceptsIsPermanent(int code) {
		failNext("findAndModify", code);
		assertRefused(this.backend, false, "a retry cannot help");
	}

	@ParameterizedTest
	@ValueSource(ints = { 24, 112, 371, 11601, 16500 })
	void passingErrorStaysRetryable(int code) {
		failNext("findAndModify", code);
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.backend.acquire(attempt()))
			.matches(LockUnavailableException::isRetryable);
	}

	@Test
	void deniedIndexIsReportedOnceAndLocksWork(CapturedOutput output) {
		failNext("createIndexes", 13);
		release(Entries.granted(this.backend, attempt()));
		Entries.granted(this.backend, attempt());
		assertThat(output).containsOnlyOnce(LockCollection.CREATE_INDEX);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2 })
	void indexThatAnOutageHasPreventedIsTriedOnceMore(int failures, CapturedOutput output) {
		for (int call = 0; call < 3; call++) {
			if (call < failures) {
				failNext("createIndexes", 11601);
			}
			release(Entries.granted(this.backend, attempt()));
		}
		assertThat(documents(this.database).listIndexes()).hasSize((failures == 1) ? 2 : 1);
		assertThat(output.getOut().contains(LockCollection.CREATE_INDEX)).isEqualTo(failures == 2);
	}

	@Test
	void interruptedThreadReleasesItsLock() {
		LockEntry entry = Entries.granted(this.backend, attempt());
		Thread.currentThread().interrupt();
		try {
			assertThat(release(entry)).isEqualTo(Ownership.HELD);
		}
		finally {
			assertThat(Thread.interrupted()).isTrue();
		}
	}

	@Test
	void settingsAreChecked() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> new MongoLockBackend(this.database, Duration.ofMillis(999), LONG))
			.withMessageContaining("lock.mongodb.retention");
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> new MongoLockBackend(this.database, LONG, Duration.ZERO))
			.withMessageContaining("lock.mongodb.timeout");
	}

	private static void assertRefused(LockBackend backend, boolean retryable, String text) {
		assertThat(backend.acquire(attempt()).toCompletableFuture().join())
			.isInstanceOfSatisfying(Acquisition.Refused.class, (refused) -> {
				assertThat(refused.reason()).hasMessageContaining(text);
				assertThat(refused.reason().isRetryable()).isEqualTo(retryable);
			});
	}

	private static void failNext(String command, int code) {
		Document data = new Document("failCommands", List.of(command)).append("errorCode", code);
		if (code == 11000) {
			data.append("errorExtraInfo", Document.parse("{ keyPattern: { _id: 1 }, keyValue: { _id: 'a' } }"));
		}
		MongoServer.shared()
			.admin(new Document("configureFailPoint", "failCommand").append("mode", new Document("times", 1))
				.append("data", data));
	}

	private static String uri(int port) {
		return "mongodb://127.0.0.1:" + port + "/?directConnection=true";
	}

	private MongoDatabaseFactory factory(MongoClient client) {
		return new SimpleMongoClientDatabaseFactory(client, this.database.getMongoDatabase().getName());
	}

	private static MongoCollection<Document> documents(MongoDatabaseFactory database) {
		return database.getMongoDatabase().getCollection("lock_entry");
	}

	private static LockAttempt attempt() {
		return attempt(NAME, LONG);
	}

	private static LockAttempt attempt(String owner) {
		return new LockAttempt(NAME, owner, LockMode.CORRECTNESS, LONG, NAME);
	}

	private static LockAttempt attempt(String name, Duration ttl) {
		return new LockAttempt(name, UUID.randomUUID().toString(), LockMode.CORRECTNESS, ttl, name);
	}

	private static Ownership release(LockEntry entry) {
		return entry.release().toCompletableFuture().join();
	}

}
