package org.lockspring.bank;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.bank.Call.Tenant;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.report.Reporter;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.RedisServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Two instances, a database for each tenant, and the store of their locks. */
final class Bank implements AutoCloseable {

	/** How long a holder stalls after it has lost its lock, at most. */
	private static final int STALL_MILLIS = 200;

	private final String namespace = "bank-" + UUID.randomUUID();

	private final Map<Tenant, JdbcTemplate> databases = new EnumMap<>(Tenant.class);

	private final Outcomes outcomes = new Outcomes();

	/** For the id of a robbed call, what happens while it stalls. */
	private final Map<Long, Runnable> stalls = new ConcurrentHashMap<>();

	private final Stack stack;

	private final String backend;

	private final List<Branch> branches;

	private final List<LockLease> audits;

	/**
	 * Start a bank.
	 * @param stack is closed with the bank
	 * @param backend the backend for CORRECTNESS
	 */
	Bank(Stack stack, String backend) {
		this.stack = stack;
		this.backend = backend;
		Map<Tenant, DriverManagerDataSource> sources = new EnumMap<>(Tenant.class);
		stack.tenants().forEach((tenant) -> sources.put(tenant, createDatabase(tenant)));
		List<String> properties = List.of("lock.namespace=" + this.namespace, "lock.correctness.backend=" + backend,
				"lock.efficiency.backend=" + (backend.equals("jdbc") ? "jdbc" : "redis"),
				"spring.data.redis.port=" + RedisServer.shared().port());
		this.branches = Stream.generate(() -> new Branch(stack, sources, properties, this::rob, this.outcomes))
			.limit(2)
			.toList();
		this.audits = stack.tenants().stream().map(this::beginAudit).toList();
	}

	private LockLease beginAudit(Tenant tenant) {
		try (Stack.Scope scope = this.stack.choose(tenant)) {
			return this.branches.get(0)
				.bean(LockTemplate.class)
				.acquireDetached(LockRequest.of(tenant.busyKey()).withMaxHold(LockRequest.NO_MAX_HOLD));
		}
	}

	private DriverManagerDataSource createDatabase(Tenant tenant) {
		DriverManagerDataSource database = this.stack.createDatabase();
		JdbcTemplate jdbc = new JdbcTemplate(database);
		jdbc.execute("CREATE TABLE account (id INT PRIMARY KEY, balance BIGINT NOT NULL)");
		jdbc.execute("CREATE TABLE booking (name VARCHAR(30), payer INT, payee INT, amount BIGINT)");
		IntStream.range(0, Calls.ACCOUNTS).forEach((id) -> jdbc.update("INSERT INTO account VALUES (?, 0)", id));
		this.databases.put(tenant, jdbc);
		return database;
	}

	boolean isMySql() {
		return this.stack.platform().equals("mysql");
	}

	boolean hasLeases() {
		return !this.backend.equals("transaction");
	}

	List<Branch> branches() {
		return this.branches;
	}

	/** Return the mistakes that the library has found or suspects. */
	List<String> reports() {
		return this.branches.stream()
			.flatMap((branch) -> new LockMistakes(branch.bean(Reporter.class)).listWithSuspected().stream())
			.map(LockAssumptions.Result::statement)
			.toList();
	}

	/** Serve generated requests, in rounds that fill the pool of each instance. */
	Outcomes run(long seed, Calls.Mix mix, int requests) {
		Calls calls = new Calls(seed, mix, this.stack.tenants(), this.outcomes::nextId);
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

	/**
	 * Serve double submissions and editors, in rounds that fill the pool of each
	 * instance.
	 */
	void serveCustomers(long seed, int requests) {
		Customers customers = new Customers(this.branches, this.outcomes,
				new Calls(seed, Calls.Mix.PLAIN, this.stack.tenants(), this.outcomes::nextId));
		for (int sent = 0; sent < requests && !this.outcomes.hasStarved(); sent += 4 * Branch.CONNECTIONS) {
			customers.submitTwice();
			// The locks of transactions are in another store than named locks
			customers.edit(Branch.CONNECTIONS, hasLeases() ? "" : "edit:");
			if (hasLeases()) {
				customers.edit(Branch.CONNECTIONS / 2, "");
			}
		}
	}

	/**
	 * Let a holder lose its locks after it has read, and stall until the other instance
	 * has made a transfer between the same accounts.
	 * @return how the holder's call and the other one have ended
	 */
	List<String> overtake() {
		Call holder = transfer(true, Entry.WITHOUT_TRANSACTION);
		Call rival = transfer(false, Entry.ANNOTATED);
		this.stalls.put(holder.id(), () -> {
			if (hasLeases()) {
				removeEntry(holder.tenant(), holder.toKey());
			}
			this.branches.get(1).send(List.of(rival)).join();
		});
		this.branches.get(0).send(List.of(holder)).join();
		return Stream.of(holder, rival).flatMap((call) -> this.outcomes.of(call::equals).stream()).toList();
	}

	/**
	 * Fill one pool with transactions that all want the same locks.
	 * @return how the calls have ended
	 */
	List<String> fillPool() {
		List<Call> calls = Stream.generate(() -> transfer(false, Entry.TRANSACTION, Entry.ANNOTATED))
			.limit(Branch.CONNECTIONS)
			.toList();
		this.branches.get(0).send(calls).join();
		return this.outcomes.of(calls::contains);
	}

	private Call transfer(boolean robbed, Entry... entries) {
		// The default tenant would hide a claim in the wrong database
		Tenant tenant = Collections.max(this.stack.tenants());
		return new Call(this.outcomes.nextId(), tenant, true, false,
				Stream.of(entries).map((entry) -> new Call.Step(entry, 0, 1, robbed)).toList());
	}

	List<String> violations() {
		return this.outcomes.violations(this.databases);
	}

	private void rob(Call call, Ledger ledger) {
		if (!hasLeases()) {
			long session = ledger.queryNumber(isMySql() ? "SELECT CONNECTION_ID()" : "SELECT pg_backend_pid()");
			this.databases.get(Tenant.SOUTH)
				.execute((isMySql() ? "KILL %s" : "SELECT pg_terminate_backend(%s)").formatted(session));
			this.outcomes.robbed();
		}
		else if (removeEntry(call.tenant(), call.fromKey())) {
			this.outcomes.robbed();
		}
		this.stalls.getOrDefault(call.id(), Bank::stallBriefly).run();
	}

	private boolean removeEntry(Tenant tenant, String key) {
		String name = this.namespace + ":{" + key + "}";
		JdbcTemplate database = this.databases.get(this.stack.hasLeasesPerTenant() ? tenant : Tenant.SOUTH);
		return this.backend.equals("redis") ? Long.valueOf(1).equals(RedisServer.shared().command("DEL", name))
				: database.update("UPDATE lock_entry SET expires_at = 0 WHERE name = ?", name) > 0;
	}

	private static void stallBriefly() {
		LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ThreadLocalRandom.current().nextInt(STALL_MILLIS)));
	}

	@Override
	public String toString() {
		return this.backend + " on " + this.stack.platform();
	}

	@Override
	public void close() {
		this.audits.forEach(LockLease::close);
		this.branches.forEach(Branch::close);
		this.stack.close();
	}

}
