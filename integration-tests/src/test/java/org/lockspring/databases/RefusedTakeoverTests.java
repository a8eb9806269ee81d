package org.lockspring.databases;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** If something prevents a takeover, the caller may retry, and one WARN says why. */
@Tag("slow")
@UsesServer("mysql")
@ExtendWith(OutputCaptureExtension.class)
class RefusedTakeoverTests extends DatabaseFixture {

	private static final String PROPERTY = "lock.fencing.jdbc.terminate-stale-transactions";

	private Instance stalled;

	RefusedTakeoverTests() {
		super(Engine.MYSQL);
	}

	@BeforeAll
	void startApplication() {
		this.stalled = terminating(Instance.pool(this.database, 4));
		this.observer.execute("SET @connections = @@max_connections");
	}

	@AfterEach
	void restoreConnectionLimit() {
		this.observer.execute("SET GLOBAL max_connections = @connections");
	}

	@Test
	void filterRefusesTheTermination(CapturedOutput output) throws SQLException {
		DruidDataSource druid = closeAtTheEnd(new DruidDataSource());
		druid.setUrl(this.database.getUrl());
		druid.setUsername(this.database.getUsername());
		druid.setMaxActive(20);
		druid.setFilters("wall");
		Instance successor = terminating(Disguise.pool(druid, MethodInvocation::proceed));
		String key = newKey();
		stall(key);
		assertRefused(deposit(successor, key), output, "sql injection violation");
		assertRefused(deposit(successor, key), output, "sql injection violation");
	}

	@Test
	void serverHasNoConnectionForTheSearch(CapturedOutput output) {
		Instance successor = atConnectionLimit(false, 1);
		String key = newKey();
		stall(key);
		assertRefused(deposit(successor, key), output, "max_user_connections");
	}

	/** The driver reports that only when the statement has succeeded after all. */
	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void serverHasNoConnectionToCancelTheClaim(boolean wholeServer, CapturedOutput output) {
		Instance successor = atConnectionLimit(wholeServer, 300);
		String key = newKey();
		Holder holder = stall(key);
		long refused = refusedConnections(wholeServer);
		Caller next = deposit(successor, key);
		Callers.soon()
			.until(() -> !this.observer
				.queryForList("SELECT 1 FROM information_schema.processlist "
						+ "WHERE info LIKE 'INSERT INTO lock_fence%' AND time > 2")
				.isEmpty() && refusedConnections(wholeServer) > refused);
		holder.rollBack();
		assertRefused(next, output, wholeServer ? "Too many connections" : "max_user_connections");
	}

	private long refusedConnections(boolean wholeServer) {
		return sum(this.observer, "SHOW GLOBAL STATUS LIKE '%s'"
			.formatted(wholeServer ? "Connection_errors_max_connections" : "Aborted_connects"));
	}

	/** As ShardingSphere, whose parser runs in the application. */
	@Test
	void proxyRefusesTheTerminationWithItsOwnException(CapturedOutput output) {
		Instance successor = refusing("KILL", new IllegalStateException("cannot parse"));
		String key = newKey();
		stall(key);
		assertRefused(deposit(successor, key), output, "cannot parse");
	}

	@ParameterizedTest
	@CsvSource({ "CONNECTION_ID, HY000", "GET_LOCK, HY000", "GET_LOCK, 42000" })
	void proxyBeginsToRefuseAMarkOrAGate(String function, String state, CapturedOutput output) {
		Methods methods = refusing(function, new SQLException("unknown function", state, 1235)).methods();
		Runnable call = () -> methods.now(newKey(), () -> methods.inNewTransaction(Methods.NOTHING));
		assertRefused(this.callers.start(call), output, "unknown function");
		this.callers.complete(call);
		assertThat(output).containsOnlyOnce("takeovers are off");
	}

	private Instance refusing(String text, Exception refusal) {
		AtomicBoolean started = new AtomicBoolean();
		Instance instance = terminating(Disguise.pool(this.database, (call) -> {
			if (started.get() && Arrays.toString(call.getArguments()).contains(text)) {
				throw refusal;
			}
			return call.proceed();
		}));
		started.set(true);
		return instance;
	}

	/** Start an instance whose user gets no further connection. */
	private Instance atConnectionLimit(boolean wholeServer, int lockTimeout) {
		String user = "limited" + wholeServer + lockTimeout;
		this.observer.execute("CREATE USER " + user + " WITH MAX_USER_CONNECTIONS 50");
		this.observer.execute("GRANT ALL ON * TO " + user);
		HikariDataSource pool = Instance.pool(new DriverManagerDataSource(this.database.getUrl(), user, ""), 2);
		pool.setConnectionInitSql(this.engine.setLockTimeout(lockTimeout));
		Instance instance = terminating(pool);
		this.observer.execute(
				wholeServer ? "SET GLOBAL max_connections = 1" : "ALTER USER " + user + " WITH MAX_USER_CONNECTIONS 1");
		return instance;
	}

	private Instance terminating(HikariDataSource pool) {
		Instance instance = closeAtTheEnd(
				new Instance(pool, "jdbc", PROPERTY + "=true", "lock.fencing.claim-timeout=2s"));
		// From its second call on, a method claims only in its transaction
		instance.methods().now(newKey(), Methods.NOTHING);
		return instance;
	}

	private Holder stall(String key) {
		Holder holder = this.callers.hold((pause) -> this.stalled.methods().now(key, pause));
		this.observer.update("UPDATE lock_entry SET expires_at = 0");
		return holder;
	}

	private Caller deposit(Instance instance, String key) {
		return this.callers.start(() -> instance.methods().now(key, () -> instance.add(1, 1)));
	}

	private void assertRefused(Caller caller, CapturedOutput output, String cause) {
		assertThat(caller.outcome().orElse(null)).isInstanceOf(LockUnavailableException.class)
			.matches(new RetryableLockFailures())
			.hasMessageContaining(PROPERTY);
		assertThat(output.getAll().lines().filter((line) -> line.matches(".*WARN.*(is blocked|could not be).*")))
			.singleElement()
			.asString()
			.contains(PROPERTY, cause);
		assertThat(this.stalled.balance(1)).isZero();
	}

}
