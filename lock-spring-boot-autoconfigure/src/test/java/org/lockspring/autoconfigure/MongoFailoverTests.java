package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

import com.mongodb.MongoException;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.mongodb.FencedDocuments;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.dao.DataAccessException;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.data.mongodb.core.query.Criteria;
import org.springframework.data.mongodb.core.query.Query;
import org.springframework.data.mongodb.core.query.Update;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * Two applications have their locks and their data in a replica set of three, whose
 * primary is killed.
 */
@Tag("slow")
@UsesServer("mongodb")
class MongoFailoverTests {

	private final List<MongoServer> members = MongoServer.startReplicaSet(3);

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockMongoAutoConfiguration.class, TransactionAutoConfiguration.class,
				LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.wait-time=1m")
		.withBean(MongoDatabaseFactory.class, () -> new SimpleMongoClientDatabaseFactory(MongoServer.uri(this.members)))
		.withUserConfiguration(LockMongoAutoConfigurationTests.MongoTransactions.class);

	private final AtomicBoolean running = new AtomicBoolean(true);

	@AfterEach
	void stop() {
		this.running.set(false);
		this.members.forEach(MongoServer::close);
	}

	@Test
	void locksAndFencedWritesSurviveTheLossOfThePrimary() {
		this.runner
			.run((first) -> this.runner.run((second) -> failOver(new Application(first), new Application(second))));
	}

	@Test
	void renewalThatFindsNoPrimaryIsRepeatedAfterTheElection() {
		List<LeaseEvent> events = new CopyOnWriteArrayList<>();
		LeaseParticipant observer = new LeaseParticipant() {
			@Override
			public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
				return events::add;
			}
		};
		this.runner.withBean(LeaseParticipant.class, () -> observer).run((first) -> this.runner.run((second) -> {
			MongoServer primary = MongoServer.primary(this.members);
			List<MongoServer> others = this.members.stream().filter((member) -> !member.equals(primary)).toList();
			Duration ttl = Duration.ofMinutes(1);
			try (LockLease lease = first.getBean(LockTemplate.class).acquireDetached(request("held").withTtl(ttl))) {
				others.forEach((member) -> member.admin(new Document("replSetFreeze", 600)));
				primary.kill();
				await().atMost(ttl).until(() -> events.contains(LeaseEvent.NOT_RENEWED));
				others.forEach((member) -> member.admin(new Document("replSetFreeze", 0)));
				await().atMost(ttl)
					.until(() -> events.lastIndexOf(LeaseEvent.RENEWED) > events.indexOf(LeaseEvent.NOT_RENEWED));
				assertThat(lease.isValid()).isTrue();
				assertThat(second.getBean(LockTemplate.class).isLocked("held")).isTrue();
			}
		}));
	}

	private void failOver(Application first, Application second) {
		for (String key : List.of("documents", "transactions", "stalled", "aborted")) {
			first.mongo().insert(new Counter(key, 0, List.of()));
		}
		Calls documents = new Calls("documents");
		Calls transactions = new Calls("transactions");
		List<CheckedThread> workers = new ArrayList<>();
		for (Application each : List.of(first, first, second)) {
			workers.add(repeat(each, documents, (token) -> each.incrementDocument("documents", token)));
			workers.add(repeat(each, transactions,
					(token) -> each.transaction(() -> each.increment("transactions", token))));
		}
		awaitProgress(documents, transactions);
		LockLease stalled = first.locks().acquireDetached(request("stalled"));
		try (LockLease held = first.locks().acquireDetached(request("held"))) {
			CurrentLock.with(stalled, () -> first.documents().claim("stalled", Counter.class));
			second.takeOver("stalled");
			killPrimaryInsideATransaction(first);
			awaitProgress(documents, transactions);
			this.running.set(false);
			workers.forEach(CheckedThread::assertSucceeds);

			held.extend(LongTtl.VALUE);
			assertThat(second.locks().tryAcquire(request("held").withWaitTime(Duration.ZERO))).isEmpty();
			assertStalledHolderIsRefused(first, stalled);
		}
		finally {
			// Reports the loss
			var unused = catchThrowable(stalled::close);
		}
		assertThat(first.counter("stalled").value()).isOne();
		assertThat(first.counter("aborted").value()).isZero();
		documents.verify(first.counter("documents"));
		transactions.verify(first.counter("transactions"));
	}

	private void killPrimaryInsideATransaction(Application application) {
		MongoServer primary = MongoServer.primary(this.members);
		AtomicBoolean killed = new AtomicBoolean();
		assertThatException().isThrownBy(() -> application.locks().execute(request("aborted"), (lease) -> {
			application.transaction(() -> {
				application.increment("aborted", lease.fencingToken().value());
				primary.kill();
				killed.set(true);
			});
			return null;
		})).satisfies((ex) -> assertThat(killed).as("killed before %s", ex).isTrue());
	}

	private static void assertStalledHolderIsRefused(Application application, LockLease stalled) {
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> CurrentLock.with(stalled,
				() -> application.documents().update("stalled", Update.update("value", 7), Counter.class)));
		assertThatException().isThrownBy(() -> CurrentLock.with(stalled, () -> {
			application.transaction(() -> application.increment("stalled", 0));
			return null;
		})).isInstanceOfAny(StaleFencingTokenException.class, LockLostException.class);
	}

	private CheckedThread repeat(Application application, Calls calls, LongConsumer write) {
		CheckedThread worker = new CheckedThread(() -> {
			while (this.running.get()) {
				calls.call(application.locks(), write);
			}
		});
		worker.start();
		return worker;
	}

	private static void awaitProgress(Calls... all) {
		for (Calls calls : all) {
			int before = calls.confirmed.size();
			await().until(() -> calls.confirmed.size() >= before + 20);
		}
	}

	private static LockRequest request(String key) {
		return LockRequest.of(key).withMode(LockMode.CORRECTNESS);
	}

	/** What the callers of one key were told, by token. */
	private static final class Calls {

		private final String key;

		private final List<Long> granted = new CopyOnWriteArrayList<>();

		private final Set<Long> confirmed = ConcurrentHashMap.newKeySet();

		Calls(String key) {
			this.key = key;
		}

		void call(LockTemplate locks, LongConsumer write) {
			try {
				this.confirmed.add(locks.execute(request(this.key), (lease) -> {
					long token = lease.fencingToken().value();
					this.granted.add(token);
					write.accept(token);
					return token;
				}));
			}
			catch (LockLostException | StaleFencingTokenException ex) {
				throw new AssertionError("The failover has lost a lock", ex);
			}
			catch (LockException | DataAccessException | TransactionException | MongoException ex) {
				// There was no primary, so the write may or may not have happened
			}
		}

		void verify(Counter counter) {
			assertThat(this.granted).as("tokens in the order of the sections").isSorted().doesNotHaveDuplicates();
			assertThat(counter.tokens()).as("tokens in the order of the writes")
				.isSorted()
				.doesNotHaveDuplicates()
				.containsAll(this.confirmed)
				.hasSize(counter.value());
		}

	}

	private record Application(BeanFactory beans, LockTemplate locks, MongoTemplate mongo) {

		Application(BeanFactory beans) {
			this(beans, beans.getBean(LockTemplate.class),
					new MongoTemplate(beans.getBean(MongoDatabaseFactory.class)));
		}

		FencedDocuments documents() {
			return new FencedDocuments(this.mongo);
		}

		Counter counter(String key) {
			return this.mongo.findById(key, Counter.class);
		}

		void incrementDocument(String key, long token) {
			documents().update(key, documents().claim(key, Counter.class).next(token), Counter.class);
		}

		void increment(String key, long token) {
			this.mongo.updateFirst(Query.query(Criteria.where("_id").is(key)), counter(key).next(token), Counter.class);
		}

		void transaction(Runnable work) {
			new TransactionTemplate(this.beans.getBean(MongoTransactionManager.class))
				.executeWithoutResult((status) -> work.run());
		}

		/** Its holder does not notice, as after a stall. */
		void takeOver(String key) {
			HeldLocks held = new HeldLocks(this.beans.getBean(LockBackends.class),
					this.beans.getBean(LockSettings.class));
			held.release(key, held.find(key).orElseThrow().owner());
			this.locks.execute(request(key), (lease) -> {
				incrementDocument(key, lease.fencingToken().value());
				return null;
			});
		}

	}

	/** After a lost update, there are more tokens than the value says. */
	record Counter(String id, int value, List<Long> tokens) {

		Update next(long token) {
			return Update.update("value", this.value + 1).push("tokens", token);
		}

	}

}
