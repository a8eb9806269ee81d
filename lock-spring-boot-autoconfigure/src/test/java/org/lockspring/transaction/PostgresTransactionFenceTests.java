package org.lockspring.transaction;

import java.sql.Connection;
import java.sql.Statement;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.Client.Options;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

@UsesServer("postgresql")
class PostgresTransactionFenceTests extends TransactionFenceContract {

	@Override
	DataSource freshDatabase() {
		return PostgresServer.freshDatabase();
	}

	@Override
	String platform() {
		return "postgresql";
	}

	@Override
	boolean keepsFirstClaim() {
		return true;
	}

	/**
	 * This is why each holder claims before it reads, although all earlier holders have
	 * released the lock themselves.
	 */
	@ParameterizedTest
	@Tag("slow")
	@ValueSource(booleans = { true, false })
	void nextHolderReadsWhatACommitWithoutAnAnswerHasWritten(boolean claimOnAcquire) throws Exception {
		PGSimpleDataSource database = (PGSimpleDataSource) newDatabase();
		new JdbcTemplate(database).execute("""
				CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS
				$$ BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END $$;
				CREATE CONSTRAINT TRIGGER slow_commit AFTER UPDATE ON account DEFERRABLE INITIALLY DEFERRED
				FOR EACH ROW WHEN (NEW.balance = 50) EXECUTE FUNCTION wait()""");
		Client next = client(database, new Options().claimOnAcquire(claimOnAcquire));
		PGSimpleDataSource impatient = new PGSimpleDataSource();
		impatient.setUrl(database.getUrl());
		impatient.setUser(database.getUser());
		impatient.setPassword(database.getPassword());
		impatient.setSocketTimeout(3);
		Client first = client(impatient, new Options());
		CountDownLatch hasRead = new CountDownLatch(1);
		try (Connection slow = database.getConnection(); Statement statement = slow.createStatement()) {
			statement.execute("SELECT pg_advisory_lock(1)");
			assertThatException().isThrownBy(() -> first.locks.execute(Client.REQUEST, (lease) -> {
				first.transaction.executeWithoutResult((status) -> first.write(50));
				return null;
			}));
			Future<?> second = this.threads.submit(() -> next.locks.execute(Client.REQUEST, (lease) -> {
				int read = next.balance();
				hasRead.countDown();
				next.transaction.executeWithoutResult((status) -> next.write(read + 10));
				return null;
			}));
			assertHappens(hasRead, !claimOnAcquire);
			statement.execute("SELECT pg_advisory_unlock(1)");
			second.get(20, TimeUnit.SECONDS);
		}
		// The control: what was read before the first claim can be lost
		assertThat(next.balance()).isEqualTo(claimOnAcquire ? 60 : 10);
	}

}
