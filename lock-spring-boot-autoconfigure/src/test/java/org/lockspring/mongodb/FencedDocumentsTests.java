package org.lockspring.mongodb;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import de.bwaldvogel.mongo.MongoServer;
import de.bwaldvogel.mongo.backend.memory.MemoryBackend;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.GuardedResourceContract;
import org.lockspring.fencing.HeldToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.UsesServer;
import org.springframework.core.io.Resource;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.query.Update;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Runs on a server in Java that implements the protocol of MongoDB, because no package of
 * the build contains a MongoDB server.
 */
@UsesServer("mongo-java-server")
class FencedDocumentsTests extends GuardedResourceContract {

	private static final MongoServer server = new MongoServer(new MemoryBackend());

	private static MongoClient client;

	private static MongoTemplate mongo;

	private final FencedDocuments documents = new FencedDocuments(mongo);

	@BeforeAll
	static void start() {
		client = MongoClients.create(server.bindAndGetConnectionString());
		mongo = new MongoTemplate(client, "test");
	}

	@AfterAll
	static void stop() {
		client.close();
		server.shutdownNow();
	}

	@Override
	protected Resource create() {
		Account created = mongo.insert(new Account(UUID.randomUUID().toString(), 0));
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				FencedDocuments instance = new FencedDocuments(mongo);
				AtomicLong read = new AtomicLong();
				return List.of(() -> with(token, () -> instance.claim(created.id(), Account.class)),
						() -> read.set(number()), () -> with(token, () -> instance.update(created.id(),
								Update.update("balance", read.get() + 1), Account.class)));
			}

			@Override
			public long number() {
				return mongo.findById(created.id(), Account.class).balance();
			}

		};
	}

	private static void with(FencingToken token, Runnable request) {
		CurrentLock.with(new HeldToken("app:{k}", token), () -> {
			request.run();
			return null;
		});
	}

	@Test
	void documentBelongsToTheLatestHolder() {
		FencingToken older = new FencingToken(1, "a");
		FencingToken newer = new FencingToken(2, "b");
		mongo.insert(new Account("one", 5));
		with(older, () -> assertThat(this.documents.claim("one", Account.class)).isEqualTo(new Account("one", 5)));
		with(older, () -> assertThat(this.documents.claim("one", Account.class)).isNotNull());
		with(newer, () -> assertThat(this.documents.claim("one", Account.class)).isNotNull());
		with(older, () -> {
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.claim("one", Account.class))
				.withMessageContaining("Account one")
				.satisfies((ex) -> assertThat(ex.getNewest()).isEqualTo(newer));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.update("one", Update.update("balance", 6), Account.class));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.delete("one", Account.class));
		});
		assertThat(mongo.findById("one", Account.class)).isEqualTo(new Account("one", 5));
		with(newer, () -> assertThat(this.documents.delete("one", Account.class)).isTrue());
		with(newer, () -> assertThat(this.documents.delete("one", Account.class)).isFalse());
	}

	@Test
	void documentThatDoesNotExistIsNotCreated() {
		with(new FencingToken(1, "a"), () -> {
			assertThat(this.documents.claim("none", Account.class)).isNull();
			assertThat(this.documents.update("none", Update.update("balance", 6), Account.class)).isFalse();
		});
		assertThat(mongo.findById("none", Account.class)).isNull();
	}

	@Test
	void updateWithoutAClaimIsAMistake() {
		mongo.insert(new Account("two", 5));
		with(new FencingToken(1, "a"),
				() -> assertThatIllegalStateException()
					.isThrownBy(() -> this.documents.update("two", Update.update("balance", 6), Account.class))
					.withMessageContaining("claim(...)"));
	}

	@Test
	void lockProvidesTheToken() {
		mongo.insert(new Account("three", 5));
		LockTemplate locks = new LockTemplate(new MemoryLockBackend(), new LockSettings("app"));
		locks.execute(LockRequest.of("three").withMode(LockMode.CORRECTNESS), (lease) -> {
			long balance = this.documents.claim("three", Account.class).balance();
			return this.documents.update("three", Update.update("balance", balance + 1), Account.class);
		});
		assertThat(mongo.findById("three", Account.class)).isEqualTo(new Account("three", 6));
	}

	@Test
	void refusalAfterAnAcceptedUpdateIsAnUnknownOutcome() {
		mongo.insert(new Account("four", 5));
		LockTemplate locks = new LockTemplate(new MemoryLockBackend(), new LockSettings("app"));
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> locks.execute(LockRequest.of("four").withMode(LockMode.CORRECTNESS), (lease) -> {
				this.documents.claim("four", Account.class);
				this.documents.update("four", Update.update("balance", 6), Account.class);
				with(new FencingToken(Long.MAX_VALUE, "b"), () -> this.documents.claim("four", Account.class));
				return this.documents.delete("four", Account.class);
			}))
			.withCauseInstanceOf(StaleFencingTokenException.class);
	}

	private record Account(String id, long balance) {
	}

}
