package org.lockspring.bank;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.lockspring.bank.Call.Tenant;

import org.springframework.jdbc.core.JdbcTemplate;

/** What the callers were told, and the comparison with what is stored. */
final class Outcomes {

	static final String OLD_SNAPSHOT = "old snapshot";

	private final AtomicLong ids = new AtomicLong();

	private final AtomicLong robberies = new AtomicLong();

	private final Map<Call, Outcome> calls = new ConcurrentHashMap<>();

	private final Map<Long, String> failures = new ConcurrentHashMap<>();

	private final Set<String> kinds = ConcurrentHashMap.newKeySet();

	private final Queue<String> violations = new ConcurrentLinkedQueue<>();

	private volatile boolean starved;

	long nextId() {
		return this.ids.incrementAndGet();
	}

	void ended(Call call, Outcome outcome) {
		this.calls.put(call, outcome);
	}

	void failed(Call call, RuntimeException failure) {
		String kind = String.valueOf(failure.getMessage()).contains("has changed data since") ? OLD_SNAPSHOT
				: failure.getClass().getSimpleName();
		this.failures.put(call.id(), kind);
		if (this.kinds.add(kind)) {
			System.out.printf("Bank: first failure of its kind, in %s: %s%n", call.shape(), failure);
		}
	}

	void robbed() {
		this.robberies.incrementAndGet();
	}

	long robberies() {
		return this.robberies.get();
	}

	void violated(String violation) {
		this.violations.add(violation);
	}

	void starved(String pool) {
		this.starved = true;
		violated("a caller has waited for the timeout of " + pool);
	}

	/** Return whether further calls would only wait for more timeouts. */
	boolean hasStarved() {
		return this.starved;
	}

	/** Return how some calls have ended: the kind of their failure, or else "done". */
	List<String> of(Predicate<Call> filter) {
		return this.calls.keySet()
			.stream()
			.filter(filter)
			.map((call) -> (this.calls.get(call) == Outcome.DONE) ? "done" : this.failures.getOrDefault(call.id(), "?"))
			.toList();
	}

	List<String> violations(Map<Tenant, JdbcTemplate> databases) {
		List<String> found = new ArrayList<>(this.violations);
		databases.forEach((tenant, database) -> {
			checkBalances(tenant, database, found);
			Map<String, Long> stored = database.queryForList("SELECT name FROM booking", String.class)
				.stream()
				.collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
			this.calls.forEach((call, outcome) -> call.bookings().forEach((booking) -> {
				long times = stored.getOrDefault(booking, 0L);
				boolean own = call.tenant() == tenant;
				if (times > ((own && outcome != Outcome.REFUSED) ? 1 : 0)
						|| (times == 0 && own && outcome == Outcome.DONE)) {
					found.add("%s is stored %d times in %s, but was %s (%s): %s".formatted(booking, times, tenant,
							outcome, this.failures.get(call.id()), call));
				}
			}));
		});
		return found;
	}

	/** Two lost updates could conserve the sum, so each account is compared. */
	private static void checkBalances(Tenant tenant, JdbcTemplate database, List<String> found) {
		database.query("""
				SELECT id, balance, (SELECT COALESCE(SUM(amount), 0) FROM booking WHERE payee = account.id)
					- (SELECT COALESCE(SUM(amount), 0) FROM booking WHERE payer = account.id) FROM account""",
				(row) -> {
					if (row.getLong(2) != row.getLong(3)) {
						found.add("money is not conserved: account %d of %s has %d, and its bookings add up to %d"
							.formatted(row.getInt(1), tenant, row.getLong(2), row.getLong(3)));
					}
				});
	}

	/** Return the share of refusals for each shape of call, and the other failures. */
	String describe() {
		Map<String, List<Call>> shapes = this.calls.keySet()
			.stream()
			.collect(Collectors.groupingBy(Call::shape, TreeMap::new, Collectors.toList()));
		StringBuilder text = new StringBuilder();
		shapes.forEach((shape, same) -> text.append(describe(shape, same)));
		return text.append(describe("all shapes", this.calls.keySet())).toString();
	}

	private String describe(String shape, Collection<Call> same) {
		long refused = same.stream().filter((call) -> this.calls.get(call) == Outcome.REFUSED).count();
		Map<String, Long> others = same.stream()
			.filter((call) -> this.calls.get(call) == Outcome.FAILED)
			.collect(Collectors.groupingBy((call) -> this.failures.getOrDefault(call.id(), "?"), TreeMap::new,
					Collectors.counting()));
		return String.format(Locale.ROOT, "%5.1f%% of %5d refused: %s %s%n", 100d * refused / same.size(), same.size(),
				shape, others.isEmpty() ? "" : others);
	}

	enum Outcome {

		DONE,

		/** The exception or the status says that the caller can retry. */
		REFUSED,

		/** The caller has to check the data. */
		FAILED

	}

}
