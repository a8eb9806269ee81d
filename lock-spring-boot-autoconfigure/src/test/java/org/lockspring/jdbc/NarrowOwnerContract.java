package org.lockspring.jdbc;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionStage;

import javax.sql.DataSource;

import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockHolder;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OwnerColumn;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.sql.LockTables;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tables whose column {@code owner} has 64 characters, and the scripts that widen it. */
abstract class NarrowOwnerContract {

	static final Duration HOUR = Duration.ofHours(1);

	/** Owners of one instance differ only in their last characters. */
	static final String OWNER = "orders@host ".repeat(10);

	private static final LockSettings SETTINGS = new LockSettings("app", HOUR, Duration.ZERO);

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final Deque<AutoCloseable> opened = new ArrayDeque<>();

	DataSource database;

	abstract DataSource freshDatabase();

	abstract String platform();

	@BeforeEach
	void createTables() throws IOException {
		this.database = narrowDatabase();
	}

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable each : this.opened) {
			each.close();
		}
	}

	@Test
	void ownersWithTheSameBeginningExcludeEachOtherAndHandOver() {
		JdbcLockBackend backend = backend();
		LockEntry first = granted(backend.acquire(attempt(1)));
		assertThat(granted(backend.acquire(attempt(1))).fencingToken()).isEqualTo(first.fencingToken());
		assertThat(backend.acquire(attempt(2))).isCompletedWithValueMatching(Acquisition.Busy.class::isInstance);
		LockEntry second = granted(backend.handOver(first, attempt(2)));
		assertThat(first.release()).isCompletedWithValue(LockEntry.Ownership.TAKEN);
		assertThat(second.release()).isCompletedWithValue(LockEntry.Ownership.HELD);
	}

	@Test
	void guardTellsOwnersWithTheSameBeginningApart() {
		JdbcFencingGuard guard = guard(this.database);
		guard.claim("r", token(7, 1));
		guard.claim("r", token(7, 1));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> guard.claim("r", token(7, 2)));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> guard.claim("r", token(6, 1)));
	}

	@Test
	void leaseSurvivesTheWideningAndLaterHoldersHaveNames() {
		LockTemplate restarted = template();
		try (LockLease lease = template().acquireDetached(REQUEST)) {
			widen(this.database);
			lease.extend(HOUR);
			assertThat(restarted.tryAcquire(REQUEST)).isEmpty();
			assertThat(restarted.findHolder("k").orElseThrow().instance()).isEqualTo(LockHolder.UNKNOWN);
		}
		try (LockLease lease = restarted.acquireDetached(REQUEST)) {
			assertThat(restarted.findHolder("k").orElseThrow().instance()).isEqualTo(SETTINGS.instance());
		}
	}

	/** Several instances claim the token of one sender. */
	@Test
	void guardsFromBeforeAndAfterTheWideningShareAToken() {
		JdbcFencingGuard before = guard(this.database);
		before.claim("r", token(7, 1));
		widen(this.database);
		guard(this.database).claim("r", token(7, 1));
		assertThat(claimant(this.database)).isEqualTo(OWNER + 1);
		before.claim("r", token(7, 1));
		assertThat(claimant(this.database)).hasSize(64);
	}

	@Test
	void tenantsMayHaveDifferentWidths() throws IOException {
		DataSource wide = narrowDatabase();
		widen(wide);
		DelegatingDataSource routing = new DelegatingDataSource(wide);
		JdbcFencingGuard guard = guard(routing);
		guard.claim("r", token(7, 1));
		routing.setTargetDataSource(this.database);
		guard.claim("r", token(7, 1));
		assertThat(claimant(wide)).isEqualTo(OWNER + 1);
		assertThat(claimant(this.database)).hasSize(64);
	}

	@Test
	void readingTheWidthTakesNoSnapshot() {
		JdbcTemplate jdbc = new JdbcTemplate(this.database);
		new TransactionTemplate(new JdbcTransactionManager(this.database)).executeWithoutResult((status) -> {
			assertThat(new OwnerColumn("lock_fence").fit(
					new JdbcSession(this.database, JdbcSession.database(this.database, LockTables.DEFAULT)), OWNER + 1))
				.hasSize(64);
			guard(new DelegatingDataSource(this.database)).claim("r", token(7, 1));
			assertThat(jdbc.queryForList("SELECT token FROM lock_fence", Long.class)).containsExactly(7L);
		});
	}

	@Test
	void holderIsRevokedByTheStoredOwner() {
		LockTemplate template = template();
		try (LockLease lease = template.acquireDetached(REQUEST)) {
			assertThat(template.revoke("k", heldLocks().find("k").orElseThrow().owner(), "stuck")).isTrue();
			assertThat(lease.isValid()).isFalse();
		}
	}

	@Test
	void operatorReleasesRowsOfBothWidths() {
		HeldLocks operator = heldLocks();
		granted(backend().acquire(attempt(1)));
		assertThat(operator.release("k", OWNER + 2)).isFalse();
		assertThat(operator.release("k", OWNER + 1)).isTrue();
		widen(this.database);
		granted(backend().acquire(attempt(2)));
		assertThat(operator.release("k", OWNER + 2)).isTrue();
		assertThat(operator.find("k")).isEmpty();
	}

	/** Check a reactive guard of the same database. */
	void assertSharesClaimsWith(ConnectionFactory connections) {
		R2dbcFencingGuard reactive = new R2dbcFencingGuard(connections, LockTables.DEFAULT, "redis",
				Duration.ofMinutes(1), Duration.ofDays(7));
		reactive.claim("r", token(7, 1));
		guard(this.database).claim("r", token(7, 1));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> reactive.claim("r", token(7, 2)));
		widen(this.database);
		reactive.claim("r", token(7, 1));
		assertThat(claimant(this.database)).isEqualTo(OWNER + 1);
	}

	private DataSource narrowDatabase() throws IOException {
		DataSource narrow = freshDatabase();
		for (String table : List.of("schema-lock", "schema-fence")) {
			new JdbcTemplate(narrow).execute(script(table).getContentAsString(StandardCharsets.UTF_8)
				.replace("owner VARCHAR(255)", "owner VARCHAR(64)"));
		}
		return narrow;
	}

	private void widen(DataSource narrow) {
		new ResourceDatabasePopulator(script("widen-lock"), script("widen-fence")).execute(narrow);
	}

	private ClassPathResource script(String name) {
		return new ClassPathResource("org/lockspring/jdbc/" + name + "-" + platform() + ".sql");
	}

	private static String claimant(DataSource guarded) {
		return new JdbcTemplate(guarded).queryForObject("SELECT owner FROM lock_fence", String.class);
	}

	private static FencingToken token(long value, int owner) {
		return new FencingToken(value, OWNER + owner);
	}

	private static LockAttempt attempt(int owner) {
		return new LockAttempt("app:{k}", OWNER + owner, LockMode.CORRECTNESS, HOUR, "'k'");
	}

	private static LockEntry granted(CompletionStage<Acquisition> answer) {
		assertThat(answer).isCompletedWithValueMatching(Acquisition.Granted.class::isInstance);
		return ((Acquisition.Granted) answer.toCompletableFuture().join()).entry();
	}

	private HeldLocks heldLocks() {
		return new HeldLocks(new LockBackends(backend(), null), SETTINGS);
	}

	private LockTemplate template() {
		return closedLater(new LockTemplate(backend(), SETTINGS));
	}

	private JdbcLockBackend backend() {
		return closedLater(new JdbcLockBackend(this.database, HOUR, Duration.ofMinutes(1)));
	}

	private JdbcFencingGuard guard(DataSource guarded) {
		return closedLater(new JdbcFencingGuard(guarded, "redis", Duration.ofMinutes(1), HOUR));
	}

	private <T extends AutoCloseable> T closedLater(T resource) {
		this.opened.push(resource);
		return resource;
	}

}
