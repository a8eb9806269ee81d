package org.lockspring.faults.store;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.model.Filters;
import org.bson.Document;
import org.lockspring.faults.worker.Workers;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.MongoServer;

import org.springframework.util.function.ThrowingSupplier;

/**
 * A replica set of three. To the faults it is one server: the member that is the primary
 * at that moment. Each worker reaches the members through proxies on its own address.
 */
final class MongoStore implements Store {

	private static final Duration PATIENCE = Duration.ofMinutes(3);

	/**
	 * Linux shares the processors between sessions, so the workers cannot starve a
	 * member.
	 */
	private final List<MongoServer> members = MongoServer.startReplicaSet(3, List.of("setsid"));

	private final MongoClient client = MongoClients.create(MongoServer.uri(this.members));

	/** By worker, and then by member. */
	private final List<List<FaultProxy>> proxies = IntStream.range(0, Workers.SIZE).mapToObj(this::proxies).toList();

	/** The member that the latest fault has hit. */
	private MongoServer victim = this.members.get(0);

	MongoStore() {
		// The longest pause leads to an election, and a new primary does not fetch the
		// writes that it lacks
		MongoServer primary = primary();
		Document config = primary.admin(new Document("replSetGetConfig", 1)).get("config", Document.class);
		config.get("settings", Document.class).append("electionTimeoutMillis", 1500).append("catchUpTimeoutMillis", 0);
		config.append("version", config.getInteger("version") + 1).remove("term");
		await("new configuration",
				(member) -> member.isPrimary() && !member.admin(new Document("replSetReconfig", config)).isEmpty());
	}

	private static String address(int worker) {
		return "127.0.0." + (2 + worker);
	}

	private List<FaultProxy> proxies(int worker) {
		InetAddress address = ThrowingSupplier.of(() -> InetAddress.getByName(address(worker))).get();
		return this.members.stream().map((member) -> FaultProxy.beside(address, member.port())).toList();
	}

	@Override
	public Map<String, String> properties(int worker) {
		// The driver closes the connection of each request that times out. With one
		// second,
		// as for other stores, two cores do little else than connect
		return Map.of("faults.replica-set", MongoServer.uri(this.members), "faults.proxy-address", address(worker),
				"lock.mongodb.timeout", "3s");
	}

	/** Return the ways to the primary. The faults of a former primary's ways end here. */
	@Override
	public List<FaultProxy> links() {
		int primary = this.members.indexOf(primary());
		List<FaultProxy> links = this.proxies.stream().map((ways) -> ways.get(primary)).toList();
		allProxies().filter((proxy) -> !links.contains(proxy)).forEach(FaultProxy::heal);
		// Heartbeats would use up the responses that are to be lost
		links.forEach((link) -> link.onlyRequestsWith("lock_entry"));
		return links;
	}

	@Override
	public void pause(int server) {
		this.victim = primary();
		this.victim.pause();
	}

	@Override
	public void resume(int server) {
		this.victim.resume();
	}

	@Override
	public void kill(int server) {
		this.victim = primary();
		this.victim.kill();
	}

	@Override
	public void restart(int server, Memory memory) {
		this.victim.restart();
		await("return of a member", (member) -> member.equals(this.victim)
				&& member.admin(new Document("hello", 1)).containsKey("primary"));
	}

	@Override
	public void stepDown() {
		this.victim = primary();
		electAnother();
	}

	@Override
	public void lag() {
		this.victim = primary();
		stopReplication("alwaysOn");
	}

	/** The former primary rolls back its newest writes when it returns. */
	@Override
	public void failOver() {
		this.victim.kill();
		stopReplication("off");
		electAnother();
		restart(0, Memory.WITHOUT_THE_LAST);
	}

	/** A member that steps down or rolls back closes its connections. */
	private void stopReplication(String mode) {
		Document command = new Document("configureFailPoint", "stopReplProducer").append("mode", mode);
		this.members.stream()
			.filter((secondary) -> !secondary.equals(this.victim))
			.forEach((secondary) -> await("member that accepts a fail point",
					(member) -> member.equals(secondary) && !member.admin(command).isEmpty()));
	}

	private void electAnother() {
		await("election", (member) -> !member.equals(this.victim)
				&& (member.isPrimary() || !member.admin(new Document("replSetStepUp", 1)).isEmpty()));
	}

	private MongoServer primary() {
		return await("primary", MongoServer::isPrimary);
	}

	/**
	 * Wait for a member that fulfills a condition. One that refuses a command does not.
	 */
	private MongoServer await(String what, Predicate<MongoServer> condition) {
		long start = System.nanoTime();
		MongoException refusal = null;
		while (System.nanoTime() - start < PATIENCE.toNanos()) {
			for (MongoServer member : this.members) {
				try {
					if (condition.test(member)) {
						return member;
					}
				}
				catch (MongoException ex) {
					refusal = ex;
				}
			}
			LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
		}
		throw new IllegalStateException("The replica set has no " + what, refusal);
	}

	@Override
	public List<String> entries(String run) {
		return this.client.getDatabase("test")
			.getCollection("lock_entry")
			.find(Filters.and(Filters.regex("_id", Pattern.quote(run + "/")),
					Filters.expr(new Document("$gt", List.of("$expiresAt", "$$NOW")))))
			.map((entry) -> entry.getString("_id"))
			.into(new ArrayList<>());
	}

	private Stream<FaultProxy> allProxies() {
		return this.proxies.stream().flatMap(List::stream);
	}

	@Override
	public void close() {
		allProxies().forEach(FaultProxy::close);
		this.client.close();
		this.members.forEach(MongoServer::close);
	}

}
