package org.lockspring.faults.matrix;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;

import org.lockspring.faults.nemesis.Nemesis;

/**
 * The stores that there are, and what each can suffer here.
 */
@SuppressWarnings("ImmutableEnumChecker")
public enum Backend {

	/** One Redis, or its standby. */
	REDIS(allBut(Nemesis.WORKER_STALL, Nemesis.STORE_ELECTION, Nemesis.CONNECTIONS_KILLED)),

	/**
	 * The same, with the fenced data in MySQL, under the faults that produce stale
	 * holders or undo a claim.
	 */
	REDIS_MYSQL(EnumSet.of(Nemesis.WORKER_PAUSE, Nemesis.WORKER_KILL, Nemesis.STORE_EMPTY, Nemesis.STORE_FAILOVER,
			Nemesis.CONNECTIONS_KILLED, Nemesis.PARTITION, Nemesis.LATE_REPLIES, Nemesis.COMBINED)),

	/** Three independent servers of Redis. */
	REDLOCK(allBut(Nemesis.WORKER_STALL, Nemesis.STORE_ELECTION, Nemesis.CONNECTIONS_KILLED, Nemesis.STORE_FAILOVER,
			Nemesis.STORE_EMPTY_CLOCK_BACK)),

	/**
	 * One etcd. Its clock cannot be stepped: it asks the kernel without the C library.
	 */
	ETCD(ofAnyStore()),

	/** One ZooKeeper. */
	ZOOKEEPER(ofAnyStore()),

	/** A replica set of three, whose majority keeps its data. */
	MONGODB(ofReplicaSet()),

	/**
	 * PostgreSQL, which has the resources too. Empty means that the rows of the locks are
	 * deleted.
	 */
	JDBC(ofAnyDatabase()),

	/**
	 * The transactions of PostgreSQL in which the resources are written. There is no
	 * other way to the locks that could be cut.
	 */
	TRANSACTION(ofTransactions()),

	/** The same with MariaDB. */
	TRANSACTION_MARIADB(ofTransactions()),

	/** The same with MySQL. */
	TRANSACTION_MYSQL(ofTransactions()),

	/** The same with H2, whose databases would not survive a restart. */
	TRANSACTION_H2(
			EnumSet.of(Nemesis.WORKER_PAUSE, Nemesis.WORKER_KILL, Nemesis.STORE_PAUSE, Nemesis.CONNECTIONS_KILLED)),

	/** One Redis, with workers that end stale transactions in PostgreSQL. */
	TAKEOVER_POSTGRESQL(ofTakeovers()),

	/** The same with MySQL. */
	TAKEOVER_MYSQL(ofTakeovers()),

	/** The same with MariaDB. */
	TAKEOVER_MARIADB(ofTakeovers()),

	/** The same with PostgreSQL, which has the locks too. */
	TAKEOVER_JDBC(ofTakeovers()),

	/** For a control: as {@link #TAKEOVER_POSTGRESQL}, but no transaction is ended. */
	TAKEOVER_OFF(EnumSet.noneOf(Nemesis.class));

	private final Set<Nemesis> nemeses;

	Backend(Set<Nemesis> nemeses) {
		this.nemeses = nemeses;
	}

	private static Set<Nemesis> ofTakeovers() {
		return EnumSet.of(Nemesis.WORKER_FREEZE, Nemesis.WORKER_VANISH);
	}

	/** Also without those that need a setup for takeovers. */
	private static Set<Nemesis> allBut(Nemesis first, Nemesis... others) {
		Set<Nemesis> nemeses = EnumSet.complementOf(EnumSet.of(first, others));
		nemeses.removeAll(ofTakeovers());
		return nemeses;
	}

	private static Set<Nemesis> ofAnyDatabase() {
		return allBut(Nemesis.WORKER_STALL, Nemesis.STORE_ELECTION, Nemesis.STORE_FAILOVER, Nemesis.STORE_TRUNCATED,
				Nemesis.STORE_CLOCK_AHEAD, Nemesis.STORE_CLOCK_BACK, Nemesis.STORE_EMPTY_CLOCK_BACK,
				Nemesis.SCRIPT_FLUSH, Nemesis.CLIENT_PAUSE, Nemesis.MEMORY_FULL);
	}

	private static Set<Nemesis> ofAnyStore() {
		Set<Nemesis> nemeses = ofAnyDatabase();
		nemeses.remove(Nemesis.CONNECTIONS_KILLED);
		return nemeses;
	}

	private static Set<Nemesis> ofReplicaSet() {
		Set<Nemesis> nemeses = ofAnyStore();
		nemeses.remove(Nemesis.STORE_EMPTY);
		nemeses.add(Nemesis.STORE_FAILOVER);
		nemeses.add(Nemesis.STORE_ELECTION);
		return nemeses;
	}

	private static Set<Nemesis> ofTransactions() {
		return EnumSet.of(Nemesis.WORKER_PAUSE, Nemesis.WORKER_KILL, Nemesis.STORE_PAUSE, Nemesis.STORE_KILL,
				Nemesis.CONNECTIONS_KILLED);
	}

	/**
	 * Return the name that tables have.
	 * @return words with dashes
	 */
	public String label() {
		return name().toLowerCase(Locale.ROOT).replace('_', '-');
	}

	/**
	 * Return whether it is set up to check progress during a fault.
	 * @return whether claims wait briefly, and the database is behind proxies
	 */
	public boolean isForTakeovers() {
		return name().startsWith("TAKEOVER");
	}

	/**
	 * Return what it can suffer.
	 * @return kinds of faults
	 */
	public Set<Nemesis> nemeses() {
		return this.nemeses;
	}

}
