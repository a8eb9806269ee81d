package org.lockspring.sql.contract;

import java.sql.DatabaseMetaData;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.jdbc.internal.transaction.JdbcRunStore;
import org.lockspring.jdbc.internal.transaction.JdbcTransactionLocks;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlSession;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The tables of one test. Each of the library's objects that it returns is new, and so
 * stands for another process.
 */
final class ContractDatabase implements SqlSession {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final Duration RETENTION = Duration.ofDays(7);

	private final String prefix = "contract_" + UUID.randomUUID().toString().substring(0, 8) + "_";

	private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	private final List<AutoCloseable> opened = new ArrayList<>();

	private final List<String> created = new ArrayList<>();

	private final DataSource dataSource;

	private final JdbcTemplate jdbc;

	private final LockTables tables;

	private final SqlDatabase database;

	ContractDatabase(DataSource dataSource, List<SqlDialect> dialects) {
		this.dataSource = dataSource;
		this.jdbc = new JdbcTemplate(dataSource);
		this.tables = new LockTables(null, this.prefix, dialects);
		this.database = this.jdbc.execute((ConnectionCallback<SqlDatabase>) (connection) -> {
			DatabaseMetaData product = connection.getMetaData();
			return this.tables.in(product.getDatabaseProductName(), product.getDatabaseProductVersion());
		});
		this.beans.registerSingleton("transactionManager", new DataSourceTransactionManager(dataSource));
	}

	void createTables() {
		create("entry", this.database.createStatement("lock"));
		create("fence", this.database.createStatement("fence"));
		create("run", this.database.createStatement("run"));
		create("data", "CREATE TABLE " + this.prefix + "data (id INTEGER NOT NULL PRIMARY KEY)");
	}

	private void create(String table, String statement) {
		this.jdbc.execute(statement);
		this.created.add(table);
	}

	void dropTables() {
		this.created.forEach((table) -> this.jdbc.execute("DROP TABLE " + this.prefix + table));
		this.created.clear();
	}

	String prefix() {
		return this.prefix;
	}

	SqlDialect dialect() {
		return this.database.dialect();
	}

	JdbcLockBackend backend() {
		return open(new JdbcLockBackend(this.dataSource, this.tables, UnaryOperator.identity(), RETENTION, TIMEOUT));
	}

	JdbcFencingGuard guard() {
		return open(new JdbcFencingGuard(this.dataSource, this.tables, "contract", TIMEOUT, RETENTION));
	}

	JdbcTransactionLocks transactionLocks() {
		return open(new JdbcTransactionLocks(this.dataSource, this.tables, UnaryOperator.identity(), this.beans,
				RETENTION, new Reporter()));
	}

	JdbcRunStore runs() {
		return open(new JdbcRunStore(this.dataSource, this.tables, this.beans, TIMEOUT, RETENTION, new Reporter()));
	}

	private synchronized <T extends AutoCloseable> T open(T object) {
		this.opened.add(object);
		return object;
	}

	TransactionTemplate transaction() {
		return new TransactionTemplate(this.beans.getBean(DataSourceTransactionManager.class));
	}

	/** Write application data. */
	void write(int id) {
		this.jdbc.update("INSERT INTO " + this.prefix + "data (id) VALUES (?)", id);
	}

	List<Integer> written() {
		return this.jdbc.queryForList("SELECT id FROM " + this.prefix + "data ORDER BY id", Integer.class);
	}

	@Override
	public List<SqlRow> query(String sql, Map<String, ?> parameters) {
		SqlDatabase.Bound bound = this.database.bind(sql, parameters);
		return this.jdbc.queryForList(bound.text(), bound.values().toArray())
			.stream()
			.map((row) -> new SqlRow(new ArrayList<>(row.values())))
			.toList();
	}

	@Override
	public int update(String sql, Map<String, ?> parameters) {
		SqlDatabase.Bound bound = this.database.bind(sql, parameters);
		return this.jdbc.update(bound.text(), bound.values().toArray());
	}

	synchronized void close() throws Exception {
		for (AutoCloseable each : this.opened) {
			each.close();
		}
		dropTables();
	}

}
