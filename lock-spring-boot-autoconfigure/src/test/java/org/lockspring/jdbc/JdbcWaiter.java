package org.lockspring.jdbc;

import java.time.Duration;
import java.util.UUID;

import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.testing.Entries;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A process that tries until it has the lock, and keeps it until it is killed. */
final class JdbcWaiter {

	static final String NAME = "app:{k}";

	private JdbcWaiter() {
	}

	public static void main(String[] args) throws InterruptedException {
		System.out.println("clock " + System.currentTimeMillis());
		DriverManagerDataSource database = new DriverManagerDataSource(args[0], args[1], args[2]);
		try (JdbcLockBackend backend = new JdbcLockBackend(database, Duration.ofDays(7), Duration.ofSeconds(10))) {
			LockAttempt attempt = attempt(Duration.parse(args[3]));
			String last = "";
			while (true) {
				// The repeated request of a holder is granted too, and prolongs its entry
				String answer = (Entries.acquire(backend, attempt) instanceof Acquisition.Granted granted)
						? "granted " + granted.entry().fencingToken().value() : "busy";
				if (!answer.equals(last)) {
					System.out.println(answer);
				}
				last = answer;
				Thread.sleep(50);
			}
		}
	}

	static LockAttempt attempt(Duration ttl) {
		return new LockAttempt(NAME, UUID.randomUUID().toString(), LockMode.CORRECTNESS, ttl, "'k'");
	}

}
