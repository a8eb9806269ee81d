package org.lockspring.bank;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import jakarta.persistence.EntityManager;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.bank.Call.Tenant;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.SqlServers;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Two instances, a database for each tenant, and the store of their locks. */
final class Bank implements AutoCloseable {

	/** How long a holder stalls after it has lost its lock, at most. */
	private static final int STALL_MILLIS = 200;

	private final String namespace = "bank-" + UUID.randomUUID();

	private final Map<Tenant, JdbcTemplate> databases = new EnumMap<>(Tenant.class);

	private final Outcomes outcomes = new Outcomes();

	private final String platform;

	private final String backend;

	private final List<Branch> branches;

	private final LockLease audit;

	/**
	 * Start a bank.
	 * @param platform {@code postgresql} or {@code mysql}
	 * @param backend the backend for CORRECTNESS
	 */
	Bank(String platform, String backend) {
		this.platform = platform;
		this.backend = backend;
		Map<Tenant, DriverManagerDataSource> sources = new EnumMap<>(Tenant.class);
		Stream.of(Tenant.values()).forEach((tenant) -> sources.put(tenant, createDatabase(tenant)));
		List<String> properties = List.of("lock.namespace=" + this.namespace, "lock.correctness.backend=" + backend,
				"lock.efficiency.backend=" + (backend.equals("jdbc") ? "jdbc" : "redis"),
				"spring.data.redis.port=" + RedisServer.shared().port());
		this.branches = Stream.generate(() -> new Branch(sources, properties, this::rob, this.outcomes))
			.limit(2)
			.toList();
		this.audit = this.branches.get(0)
			.locks()
			.acquireDetached(LockRequest.of(Counter.BUSY_KEY).withMaxHold(LockRequest.NO_MAX_HOLD));
	}

	private DriverManagerDataSource createDatabase(Tenant tenant) {
		DriverManagerDataSource database = SqlServers.freshDatabase(this.platform, "lock", "fence", "run");
		JdbcTemplate jdbc = new JdbcTemplate(database);
		jdbc.execute("CREATE TABLE account (id INT PRIMARY KEY, balance BIGINT NOT NULL)");
		jdbc.execute("CREATE TABLE booking (name VARCHAR(30), payer INT, payee INT, amount BIGINT)");
		IntStream.range(0, Calls.ACCOUNTS).forEach((id) -> jdbc.update("INSERT INTO account VALUES (?, 0)", id));
		this.databases.put(tenant, jdbc);
		return database;
	}

	private boolean isMySql() {
		return this.platform.equals("mysql");
	}

	/** Serve generated requests, in rounds that fill the pool of each instance. */
	Outcomes run(long seed, Calls.Mix mix, int requests) {
		Calls calls = new Calls(seed, mix, this.outcomes::nextId);
		int sent = 0;
		while (sent < requests && !this.outcomes.hasStarved()) {
			List<CompletableFuture<Void>> responses = new ArrayList<>();
			for (Branch branch : this.branches) {
				List<Call> round = calls.round(Branch.CONNECTIONS);
				sent += round.size();
				responses.add(branch.send(round));
			}
			responses.forEach(CompletableFuture::join);
		}
		return this.outcomes;
	}

	List<String> violations() {
		return this.outcomes.violations(this.databases);
	}

	private void rob(String key, EntityManager entities) {
		String name = this.namespace + ":{" + key + "}";
		JdbcTemplate database = this.databases.get(Tenant.SOUTH);
		if (this.backend.equals("transaction")) {
			Object session = entities
				.createNativeQuery(isMySql() ? "SELECT CONNECTION_ID()" : "SELECT pg_backend_pid()")
				.getSingleResult();
			database.execute((isMySql() ? "KILL %s" : "SELECT pg_terminate_backend(%s)").formatted(session));
			this.outcomes.robbed();
		}
		else if (this.backend.equals("redis") ? Long.valueOf(1).equals(RedisServer.shared().command("DEL", name))
				: database.update("UPDATE lock_entry SET expires_at = 0 WHERE name = ?", name) > 0) {
			this.outcomes.robbed();
		}
		LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ThreadLocalRandom.current().nextInt(STALL_MILLIS)));
	}

	@Override
	public void close() {
		this.audit.close();
		this.branches.forEach(Branch::close);
	}

}
