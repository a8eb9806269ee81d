package org.lockspring.sql;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Servers that speak the protocol of a supported database, but lock rows in their own
 * way.
 */
enum Lookalike {

	TIDB("TiDB", "tidb", "takes its snapshot before it waits for a row, and can lose row locks when a node fails",
			"Keep tidb_txn_mode=pessimistic, and set spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED. "
					+ Lookalike.CONTRACT),

	VITESS("Vitess", "vitess", "may keep the library's rows and your data in different shards",
			"Keep both in one unsharded keyspace. " + Lookalike.CONTRACT),

	OCEANBASE("OceanBase", "oceanbase", Lookalike.UNTESTED, Lookalike.CONTRACT),

	COCKROACHDB("CockroachDB", "cockroachdb", Lookalike.UNTESTED, Lookalike.CONTRACT),

	YUGABYTEDB("YugabyteDB", "-yb-", Lookalike.UNTESTED, Lookalike.CONTRACT),

	GALERA("a Galera cluster", "wsrep_on=on", Lookalike.LOCAL_LOCKS, Lookalike.ONE_NODE),

	MULTI_PRIMARY("set up for multi-primary replication",
			"group_replication_single_primary_mode=off|extension=(bdr|spock|pgactive)\\b", Lookalike.LOCAL_LOCKS,
			Lookalike.ONE_NODE);

	static final String CONTRACT = "Test the locks on it with concurrent callers before you rely on them";

	private static final String UNTESTED = "has its own row locks and snapshots, on which the library has never run";

	private static final String LOCAL_LOCKS = "locks a row on one node only";

	private static final String ONE_NODE = "Connect all instances to the same node";

	private final String description;

	private final Pattern mark;

	private final String difference;

	private final String remedy;

	Lookalike(String description, String mark, String difference, String remedy) {
		this.description = description;
		this.mark = Pattern.compile(mark, Pattern.CASE_INSENSITIVE);
		this.difference = difference;
		this.remedy = remedy;
	}

	/** Return the servers that a version, or a setting as {@code name=value}, reveals. */
	static Stream<Lookalike> in(String text) {
		return Stream.of(values()).filter((server) -> server.mark.matcher(text).find());
	}

	/** Return the doubts that rows with a name and a value raise. */
	static List<Doubt> doubts(List<SqlRow> settings) {
		return settings.stream().flatMap((row) -> in(row.text(0) + "=" + row.text(1))).map(Lookalike::doubt).toList();
	}

	Doubt doubt() {
		return new Doubt(name().toLowerCase(Locale.ROOT).replace('_', '-'),
				"it is %s, which %s. Two holders may run at once, or overwrite each other's data"
					.formatted(this.description, this.difference),
				this.remedy);
	}

}
