package org.lockspring.faults.workload;

import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/**
 * Values in the database that are read, and written back after a while: an update is lost
 * whenever two do so at once. Nothing here knows of the library's fence.
 */
@Component
public class Ledger {

	private final JdbcTemplate jdbc;

	/**
	 * Create a ledger.
	 * @param jdbc the application's
	 */
	public Ledger(JdbcTemplate jdbc) {
		this.jdbc = jdbc;
	}

	/**
	 * Add one.
	 * @param key what
	 * @param holding the lock
	 * @param step how
	 * @throws InterruptedException if the body is interrupted
	 */
	@Transactional
	public void increment(String key, Holding holding, Step step) throws InterruptedException {
		Long token = holding.token(key);
		step.guard().beforeRead(this.jdbc, key, token);
		add(key, token, step);
	}

	/**
	 * Add one in the open transaction, without a claim.
	 * @param key what
	 * @param token the lock's
	 * @param step how
	 * @throws InterruptedException if the body is interrupted
	 */
	@Transactional
	public void add(String key, @Nullable Long token, Step step) throws InterruptedException {
		long value = read(key);
		step.pause();
		step.guard().beforeWrite(this.jdbc, key, token);
		write(key, token, step, value, value + 1);
	}

	/**
	 * Add one in a new transaction, without a claim.
	 * @param key what
	 * @param token the lock's
	 * @param step how
	 * @throws InterruptedException if the body is interrupted
	 */
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	public void addInNewTransaction(String key, @Nullable Long token, Step step) throws InterruptedException {
		add(key, token, step);
	}

	/**
	 * Move money from the first to the second.
	 * @param keys which accounts
	 * @param holding their locks
	 * @param step how
	 * @throws InterruptedException if the body is interrupted
	 */
	@Transactional
	public void transfer(List<String> keys, Holding holding, Step step) throws InterruptedException {
		// In one order: rows are no reason for a deadlock
		List<String> sorted = keys.stream().sorted().toList();
		sorted.forEach((key) -> step.guard().beforeRead(this.jdbc, key, holding.token(key)));
		long[] values = sorted.stream().mapToLong(this::read).toArray();
		step.pause();
		long amount = 1L + step.random().nextInt(9);
		for (int i = 0; i < sorted.size(); i++) {
			String key = sorted.get(i);
			long change = key.equals(keys.get(0)) ? -amount : amount;
			step.guard().beforeWrite(this.jdbc, key, holding.token(key));
			write(key, holding.token(key), step, values[i], values[i] + change);
		}
	}

	/**
	 * Move money in a new transaction.
	 * @param keys which accounts
	 * @param holding their locks
	 * @param step how
	 * @throws InterruptedException if the body is interrupted
	 */
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	public void transferInNewTransaction(List<String> keys, Holding holding, Step step) throws InterruptedException {
		transfer(keys, holding, step);
	}

	/**
	 * Write back what was read before this transaction. The commit may take so long that
	 * the lease ends meanwhile.
	 * @param key what
	 * @param holding the lock
	 * @param step how
	 * @param value the value that was read
	 */
	@Transactional
	public void writeBack(String key, Holding holding, Step step, long value) {
		write(key, holding.token(key), step, value, value + 1);
		if (step.pace() == Pace.SLOW || step.random().nextInt(20) == 0) {
			this.jdbc.update("INSERT INTO slow_commit (seconds) VALUES (?)", 1 + 2 * step.random().nextDouble());
		}
	}

	/**
	 * Add an entry that is computed from the last one. No row is changed, so the database
	 * itself notices nothing if two do so at once, except at SERIALIZABLE.
	 * @param key which journal
	 * @param holding the lock
	 * @param step how
	 * @throws InterruptedException if the body is interrupted
	 */
	@Transactional
	public void append(String key, Holding holding, Step step) throws InterruptedException {
		long last = this.jdbc
			.queryForList("SELECT became FROM accepted WHERE name = ? ORDER BY seq DESC LIMIT 1", Long.class, key)
			.stream()
			.findFirst()
			.orElse(0L);
		step.pause();
		remember(key, holding.token(key), step, last, last + 1);
	}

	/**
	 * Remember that the work of the locked method is done, for the period of its run.
	 * @param key which work
	 * @param holding the lock
	 * @param step how
	 * @throws InterruptedException if the body is interrupted
	 */
	@Transactional
	public void doOnce(String key, Holding holding, Step step) throws InterruptedException {
		step.pause();
		// Nobody else sees the run of an open transaction
		long period = !key.endsWith(Once.EACH_SECOND) ? 0
				: this.jdbc
					.queryForList("SELECT period FROM lock_run WHERE outcome = '' AND name LIKE ?", String.class,
							"%" + key + "}")
					.stream()
					.mapToLong((begin) -> Instant.parse(begin).getEpochSecond())
					.findFirst()
					.orElse(0);
		remember(key, holding.token(key), step, period, period);
	}

	/**
	 * Read a value, in the open transaction if there is one.
	 * @param key what
	 * @return the value
	 */
	public long read(String key) {
		Long value = this.jdbc.queryForObject("SELECT value FROM resource WHERE name = ?", Long.class, key);
		return (value != null) ? value : 0;
	}

	private void write(String key, @Nullable Long token, Step step, long was, long becomes) {
		this.jdbc.update("UPDATE resource SET value = ? WHERE name = ?", becomes, key);
		remember(key, token, step, was, becomes);
	}

	/**
	 * Remember a write in the transaction that has made it. The row of the value is
	 * locked until the commit, so what is remembered after it is in the order of the
	 * commits.
	 * @param key what was written
	 * @param token the lock's
	 * @param step how
	 * @param was the value that was read
	 * @param becomes the value that was written
	 */
	@Transactional(propagation = Propagation.MANDATORY)
	public void remember(String key, @Nullable Long token, Step step, long was, long becomes) {
		this.jdbc.update("INSERT INTO accepted (name, operation, token, was, became) VALUES (?, ?, ?, ?, ?)", key,
				step.operation(), token, was, becomes);
	}

}
