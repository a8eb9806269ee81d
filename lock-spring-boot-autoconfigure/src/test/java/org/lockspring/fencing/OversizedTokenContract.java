package org.lockspring.fencing;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

import javax.sql.DataSource;

import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.SenderLockException;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.SenderLocks;
import org.lockspring.core.internal.lease.LostCounterRepair;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * A sender claims a resource with a token near the end of the range, and the application
 * has {@code lock.fencing.heal=true}.
 */
public abstract class OversizedTokenContract {

	private static final LockSettings SETTINGS = new LockSettings("test", Duration.ofMinutes(1),
			Duration.ofSeconds(30));

	/** Tests may share a store. */
	private final String key = UUID.randomUUID().toString();

	private final DataSource guarded = h2();

	private JdbcFencingGuard guard;

	private SenderLocks senders;

	private LockTemplate locks;

	/** Return the store of this test. Called once. */
	protected abstract LockBackend backend();

	/** Return the largest token that the store's counter can be raised to. */
	protected long largestRaise() {
		return (1L << 62) - 1;
	}

	protected static DataSource h2() {
		JdbcDataSource database = new JdbcDataSource();
		database.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		return database;
	}

	protected static void createTable(DataSource database, String script) {
		new ResourceDatabasePopulator(new ClassPathResource(script, JdbcFencingGuard.class)).execute(database);
	}

	@BeforeEach
	void start() {
		createTable(this.guarded, "schema-fence-h2.sql");
		LockBackend backend = backend();
		LockBackends backends = new LockBackends(backend, backend);
		this.guard = new JdbcFencingGuard(this.guarded, backend.name(), Duration.ofSeconds(30), Duration.ofDays(7));
		TransactionFence fence = new TransactionFence(() -> List.of(this.guard), true, () -> false, new Reporter());
		this.senders = new SenderLocks(SETTINGS, () -> List.of(fence), null);
		this.locks = new LockTemplate(backends, SETTINGS, List.of(fence, new LostCounterRepair(backends)));
	}

	@AfterEach
	void stop() {
		this.locks.close();
		this.guard.close();
	}

	protected String lockName() {
		return new StoredNames(SETTINGS.namespace()).of(this.key);
	}

	private void receive(long token) {
		String header = "\"%s\";token=\"%d\";owner=\"sender\"".formatted(this.key, token);
		this.senders.execute(header, this.key, (lease) -> null);
	}

	/** Acquire and release the lock, and return its token. */
	protected long nextToken() {
		return this.locks.<Long, RuntimeException>execute(LockRequest.of(this.key).withMode(LockMode.CORRECTNESS),
				(lease) -> lease.fencingToken().value());
	}

	/** Run the statement that ends the message of an exception. */
	protected static void recover(DataSource database, Throwable failure) {
		assertThat(failure).hasMessageContaining("run: ").hasMessageNotContainingAny("MongoDB", "heal");
		new JdbcTemplate(database).execute(failure.getMessage().replaceFirst("(?s).*run: ", ""));
	}

	@ParameterizedTest
	@ValueSource(longs = { Long.MAX_VALUE, Long.MAX_VALUE - 1, Long.MAX_VALUE - 1000, 1L << 62 })
	void counterIsNotRaisedAndTheRefusalNamesTheRecovery(long token) {
		assertRecovers(token);
	}

	@Test
	void smallestTokenThatCannotBeOvertakenNamesTheRecovery() {
		assertRecovers(largestRaise() + 1);
	}

	private void assertRecovers(long token) {
		long before = nextToken();
		receive(token);
		Throwable refusal = catchThrowable(this::nextToken);
		assertThat(refusal).isInstanceOf(FencingTokenRegressionException.class);
		recover(this.guarded, refusal);
		assertThat(nextToken()).isGreaterThan(before).isLessThan(largestRaise());
	}

	@Test
	void laterSenderIsToldTheRecovery() {
		long token = nextToken() + 1;
		receive(Long.MAX_VALUE);
		Throwable refusal = catchThrowable(() -> receive(token));
		assertThat(refusal).isInstanceOf(SenderLockException.class);
		recover(this.guarded, refusal);
		receive(token);
	}

	@Test
	void largestRaiseIsOvertakenAndStaleTokensAreRefusedAsUsual() {
		receive(largestRaise());
		long first = nextToken();
		assertThat(first).isGreaterThan(largestRaise());
		assertThat(nextToken()).isGreaterThan(first);
		assertThatExceptionOfType(SenderLockException.class).isThrownBy(() -> receive(first))
			.withMessageNotContaining("DELETE");
	}

}
