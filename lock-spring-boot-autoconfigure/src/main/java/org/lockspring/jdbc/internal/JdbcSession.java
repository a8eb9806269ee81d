package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Types;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.RequestCommits;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.TransactionSession;
import org.lockspring.sql.internal.BuiltInDialects;
import org.lockspring.transaction.internal.TransactionConflictException;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.PreparedStatementCallback;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.jdbc.support.SQLExceptionTranslator;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs statements on the connection that a data source has for the calling thread. Its
 * exceptions have the same types on every database: {@link RowBlockedException},
 * {@link ConcurrencyFailureException}, {@link DuplicateKeyException} and
 * {@link UnusableTableException}.
 */
public final class JdbcSession implements TransactionSession {

	private static final SQLExceptionTranslator SPRING = new SQLExceptionSubclassTranslator();

	/** The SQL states of PostgreSQL, and of MySQL's server-side statements. */
	private static final Set<String> CANCELLED = Set.of("57014", "70100");

	private final DataSource dataSource;

	private final SqlDatabase database;

	private final JdbcTemplate jdbc;

	/** In seconds; zero for none. */
	private final int timeout;

	/** Whether the timeout also applies in a transaction that has a longer one. */
	private final boolean strict;

	/** {@code null} if the session is not limited to one connection. */
	private @Nullable String url;

	/** Create a session without a timeout. */
	public JdbcSession(DataSource dataSource, SqlDatabase database) {
		this(dataSource, database, 0, false);
	}

	/** Create a session whose timeout is replaced by that of a transaction. */
	public JdbcSession(DataSource dataSource, SqlDatabase database, Duration timeout) {
		this(dataSource, database, seconds(timeout), false);
	}

	private JdbcSession(DataSource dataSource, SqlDatabase database, int timeout, boolean strict) {
		this.dataSource = dataSource;
		this.database = database;
		this.timeout = database.dialect().has(SqlTrait.KEEPS_QUERY_TIMEOUT) ? 0 : timeout;
		this.strict = strict;
		this.jdbc = new JdbcTemplate(dataSource);
		this.jdbc.setQueryTimeout((this.timeout > 0) ? this.timeout : -1);
		this.jdbc.setExceptionTranslator(this::translate);
	}

	/** Create a session for a data source that will only return one connection. */
	static JdbcSession on(Connection connection, DataSource dataSource, LockTables tables, Duration timeout)
			throws SQLException {
		JdbcSession session = new JdbcSession(dataSource, database(connection, tables), timeout);
		session.url = url(connection);
		return session;
	}

	/**
	 * Run statements on a {@link BorrowedConnection}, without any transaction's timeout.
	 */
	public static <T> T borrow(Connection connection, SqlDatabase database, Function<JdbcSession, T> statements) {
		DataSource single = new BorrowedConnection(connection);
		// An unbound data source would add a callback to the transaction each time
		TransactionSynchronizationManager.bindResource(single, new ConnectionHolder(connection));
		try {
			return statements.apply(new JdbcSession(single, database));
		}
		finally {
			TransactionSynchronizationManager.unbindResource(single);
		}
	}

	public static int seconds(Duration timeout) {
		return Math.max(1, (int) Math.ceil(timeout.toNanos() / 1e9));
	}

	/**
	 * Return the database behind a connection.
	 * @throws InvalidLockDefinitionException if it is not supported
	 */
	public static SqlDatabase database(Connection connection, LockTables tables) throws SQLException {
		DatabaseMetaData product = connection.getMetaData();
		return tables.in(String.valueOf(product.getDatabaseProductName()),
				String.valueOf(product.getDatabaseProductVersion()));
	}

	/** Return the database behind a data source. Connects to it. */
	public static SqlDatabase database(DataSource dataSource, LockTables tables) {
		return withConnection(new JdbcTemplate(dataSource), (connection) -> database(connection, tables));
	}

	public SqlDatabase database() {
		return this.database;
	}

	/** Return the URL of the connection, which may contain credentials. */
	public String url() {
		return (this.url != null) ? this.url : withConnection(JdbcSession::url);
	}

	private static String url(Connection connection) throws SQLException {
		// A wrapper would take this call for the application's, and repeat the claim
		return String.valueOf(ConnectionWrapper.beneath(connection).getMetaData().getURL());
	}

	/** Called before a lock relies on the server, since a router can have several. */
	public void verifyServer() {
		this.database.verify(url(), this);
	}

	/** Check a table with a query, and then its server. */
	public boolean require(String query) {
		query(query);
		verifyServer();
		return true;
	}

	public Location location() {
		return withConnection((connection) -> Location.of(connection, dialect()));
	}

	/**
	 * Name the database of a failed statement, because a data source can have several.
	 */
	private String describeLocation() {
		try {
			// Not with this session's template, which would describe its own failure
			return withConnection(new JdbcTemplate(this.dataSource),
					(connection) -> Location.of(connection, dialect()).toString());
		}
		catch (DataAccessException ex) {
			return "";
		}
	}

	public SqlDialect dialect() {
		return this.database.dialect();
	}

	/** A dialect of the application may have other statements for a claim. */
	public boolean hasBuiltInDialect() {
		return BuiltInDialects.include(dialect());
	}

	/** Return whether a claim may rely on how InnoDB treats locks and errors. */
	public boolean isInnoDb() {
		// A lookalike's dialect has no statement that relies on InnoDB's own locks
		return hasBuiltInDialect() && dialect().has(SqlTrait.LOCKS_GAPS)
				&& !dialect().text(SqlText.DELETE_UNLOCKED).isEmpty();
	}

	@Override
	public List<SqlRow> query(String sql, Map<String, ?> parameters) {
		return execute(sql, parameters, (statement) -> statement.execute() ? rows(statement) : List.of());
	}

	/**
	 * Run a query in a transaction of its own, which a proxy does not send to a replica.
	 * The session must have one connection, in auto-commit mode.
	 * @param isolation a constant of {@link Connection}
	 */
	public List<SqlRow> queryAt(int isolation, String sql, Map<String, ?> parameters) {
		return withConnection((connection) -> {
			int before = connection.getTransactionIsolation();
			connection.setTransactionIsolation(isolation);
			try {
				connection.setAutoCommit(false);
				return query(sql, parameters);
			}
			finally {
				connection.setAutoCommit(true);
				connection.setTransactionIsolation(before);
			}
		});
	}

	/**
	 * Run statements in one transaction. The session must have one connection, in
	 * auto-commit mode.
	 */
	public <T> T inTransaction(Supplier<T> statements) {
		return withConnection((connection) -> {
			connection.setAutoCommit(false);
			try {
				T result = statements.get();
				connection.commit();
				return result;
			}
			catch (RuntimeException | SQLException ex) {
				connection.rollback();
				throw ex;
			}
			finally {
				connection.setAutoCommit(true);
			}
		});
	}

	private static List<SqlRow> rows(Statement statement) throws SQLException {
		List<SqlRow> rows = new ArrayList<>();
		try (ResultSet result = statement.getResultSet()) {
			int columns = result.getMetaData().getColumnCount();
			while (result.next()) {
				List<@Nullable Object> values = new ArrayList<>(columns);
				for (int i = 1; i <= columns; i++) {
					values.add(JdbcUtils.getResultSetValue(result, i));
				}
				rows.add(new SqlRow(values));
			}
		}
		return rows;
	}

	@Override
	public int update(String sql, Map<String, ?> parameters) {
		return execute(sql, parameters, PreparedStatement::executeUpdate);
	}

	/** Send a statement twice in one batch, and return the smaller update count. */
	public int updateTwice(String sql, Map<String, ?> parameters) {
		return execute(sql, parameters, (statement) -> {
			statement.addBatch();
			bind(statement, this.database.bind(sql, parameters));
			statement.addBatch();
			int[] counts = statement.executeBatch();
			return Math.min(counts[0], counts[1]);
		});
	}

	/** Insert a row, and return whether there was none with its key. */
	public boolean insertUnlessPresent(String sql, Map<String, ?> parameters) {
		try {
			return update(sql, parameters) > 0;
		}
		catch (DuplicateKeyException ex) {
			// A dialect whose transactions would end has a statement without this error
			return false;
		}
	}

	public <T> T execute(String sql, Map<String, ?> parameters, PreparedStatementCallback<T> callback) {
		SqlDatabase.Bound bound = this.database.bind(sql, parameters);
		return RequestCommits
			.ignoring(() -> Objects.requireNonNull(this.jdbc.execute(bound.text(), (PreparedStatement statement) -> {
				bind(statement, bound);
				if (this.strict && statement.getQueryTimeout() > this.timeout && this.timeout > 0) {
					statement.setQueryTimeout(this.timeout);
				}
				return EvictingPool.execute(statement, callback);
			})));
	}

	private static void bind(PreparedStatement statement, SqlDatabase.Bound bound) throws SQLException {
		int index = 0;
		for (Object value : bound.values()) {
			bind(statement, ++index, value);
		}
	}

	private static void bind(PreparedStatement statement, int index, @Nullable Object value) throws SQLException {
		if (value == null) {
			statement.setNull(index, Types.VARCHAR);
		}
		else {
			statement.setObject(index, value);
		}
	}

	public <T> T withConnection(ConnectionCallback<T> callback) {
		return withConnection(this.jdbc, callback);
	}

	/** Run the library's own statements on a connection of a template. */
	public static <T> T withConnection(JdbcTemplate jdbc, ConnectionCallback<T> callback) {
		return RequestCommits.ignoring(() -> Objects.requireNonNull(jdbc.execute(callback)));
	}

	@Override
	public JdbcSession withTimeout(Duration timeout) {
		return new JdbcSession(this.dataSource, this.database, seconds(timeout), true);
	}

	@Override
	public List<SqlRow> withSavepoint(Supplier<List<SqlRow>> statements) {
		return withConnection((connection) -> {
			Savepoint before = connection.setSavepoint();
			try {
				List<SqlRow> result = statements.get();
				connection.releaseSavepoint(before);
				return result;
			}
			catch (DataAccessException ex) {
				connection.rollback(before);
				throw ex;
			}
		});
	}

	@Override
	public boolean failsWith(String sql, int code) {
		return withConnection((connection) -> {
			try (Statement statement = connection.createStatement()) {
				FencedStatement.exempt(statement);
				statement.execute(sql);
				return false;
			}
			catch (SQLException ex) {
				if (ex.getErrorCode() != code) {
					throw ex;
				}
				return true;
			}
		});
	}

	@Override
	public boolean keepsSnapshot() {
		// Most drivers ask the server
		BooleanSupplier ask = () -> withConnection(
				Connection::getTransactionIsolation) >= Connection.TRANSACTION_REPEATABLE_READ;
		return OpenTransaction.isCurrent(this.dataSource)
				? TransactionState.current().askOnce(List.of("keeps snapshot", this.dataSource), ask)
				: ask.getAsBoolean();
	}

	/** As {@link SqlDialect#mayHaveStaleSnapshot}. A snapshot lasts until the end. */
	public boolean mayHaveStaleSnapshot() {
		BooleanSupplier ask = () -> dialect().mayHaveStaleSnapshot(this);
		return OpenTransaction.isCurrent(this.dataSource)
				? TransactionState.current().askUntilTrue(List.of("has snapshot", this.dataSource), ask)
				: ask.getAsBoolean();
	}

	public SqlError classify(SQLException ex) {
		return dialect().classify(Objects.requireNonNullElse(ex.getSQLState(), ""), ex.getErrorCode());
	}

	/** Runs before the exception is thrown, because any caller may catch that. */
	private void preventPartialCommit(SQLException ex, SqlError error, boolean inTransaction) {
		boolean borrowed = this.dataSource instanceof BorrowedConnection;
		boolean aborted = dialect().has(SqlTrait.ABORTS_ON_ERROR) && error != SqlError.ABORTED;
		boolean rolledBack = (error == SqlError.BLOCKED || error == SqlError.CONFLICT) && (inTransaction || borrowed)
				&& dialect().hasRolledBack(this, error, ex.getErrorCode());
		if (LostTransactions.isDisconnection(ex) || (borrowed && (aborted || rolledBack))) {
			OpenTransaction.findConnection(this.dataSource).ifPresent((lost) -> LostTransactions.close(lost, ex));
		}
		else if (rolledBack) {
			OpenTransaction.preventCommit(this.dataSource, ex);
		}
		else if (aborted && OpenTransaction.isCurrent(this.dataSource)) {
			// A rollback to a savepoint may still repair it
			LostTransactions.checkBeforeCommit();
		}
	}

	private @Nullable DataAccessException translate(String task, @Nullable String sql, SQLException ex) {
		SqlError error = classify(ex);
		boolean inTransaction = (error == SqlError.BLOCKED || error == SqlError.CONFLICT)
				&& OpenTransaction.canWrite(this.dataSource);
		preventPartialCommit(ex, error, inTransaction);
		DataAccessException usual = SPRING.translate(task, sql, ex);
		String message = task + "; SQL [" + sql + "]; " + ex.getMessage();
		if (error == SqlError.OTHER && CANCELLED.contains(String.valueOf(ex.getSQLState()))) {
			// Depending on its version, Spring takes it for another kind of error
			return new QueryTimeoutException(message, ex);
		}
		if (inTransaction && error == SqlError.CONFLICT) {
			return new TransactionConflictException(message, TransactionConflict.REMEDY, ex);
		}
		return switch (error) {
			case BLOCKED -> new RowBlockedException(message, ex);
			case CONFLICT ->
				(usual instanceof ConcurrencyFailureException) ? usual : new CannotAcquireLockException(message, ex);
			case DUPLICATE_KEY -> new DuplicateKeyException(message, ex);
			case MISSING_TABLE, DENIED ->
				new UnusableTableException(task, sql, ex, error, this.database, describeLocation());
			case OUT_OF_RANGE -> new DataIntegrityViolationException(message, ex);
			case ABORTED, OTHER -> (usual instanceof BadSqlGrammarException || UnusableTableException.isFiltered(ex))
					? new UnusableTableException(task, sql, ex, error, this.database, describeLocation()) : usual;
		};
	}

}
