package org.lockspring.sample.lab;

import java.time.Duration;

import org.lockspring.core.NamedLocks;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * The document that two editors share. The page shows the public methods.
 */
@Service
class Drafts {

	static final String KEY = "draft:1";

	static final Duration EDITING = Duration.ofMinutes(1);

	private final NamedLocks locks;

	private final JdbcClient jdbc;

	Drafts(NamedLocks locks, JdbcClient jdbc) {
		this.locks = locks;
		this.jdbc = jdbc;
	}

	// A named lock has no fencing token. The new version stops the previous editor's save
	@Transactional
	public Draft open(String name) {
		this.locks.acquire(KEY, name, EDITING);
		this.jdbc.sql("update draft set version = version + 1 where id = 1").update();
		return read();
	}

	@Transactional
	public void save(String name, Draft draft) {
		this.locks.release(KEY, name); // takes effect after the commit
		int rows = this.jdbc.sql("update draft set text = ?, version = version + 1 where id = 1 and version = ?")
			.params(draft.text(), draft.version())
			.update();
		if (rows == 0) {
			throw new OptimisticLockingFailureException("Somebody else has opened the document since you did.");
		}
	}

	public void extend(String name, Duration ttl) {
		this.locks.extend(KEY, name, ttl);
	}

	public void close(String name) {
		this.locks.release(KEY, name);
	}

	Draft read() {
		return this.jdbc.sql("select text, version from draft where id = 1").query(Draft.class).single();
	}

	record Draft(String text, long version) {
	}

}
