package org.lockspring.composition;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.baomidou.dynamic.datasource.ds.ItemDataSource;
import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Data sources that choose by the tenant of the thread, as applications write them. */
final class ThreadDataSources {

	private ThreadDataSources() {
	}

	static String tenant() {
		return DynamicDataSourceContextHolder.peek();
	}

	static <T> T as(String tenant, Supplier<T> work) {
		DynamicDataSourceContextHolder.push(tenant);
		try {
			return work.get();
		}
		finally {
			DynamicDataSourceContextHolder.poll();
		}
	}

	/** Create an H2 database with a wallet, and with some of the library's tables. */
	static DriverManagerDataSource database(String... tables) {
		DriverManagerDataSource database = new DriverManagerDataSource(
				"jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		for (String table : tables) {
			new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-" + table + "-h2.sql"))
				.execute(database);
		}
		new Wallets().open(new JdbcTemplate(database));
		return database;
	}

	static DataSource dynamic(DataSource south, DataSource north) {
		DynamicRoutingDataSource routing = new DynamicRoutingDataSource(List.of());
		routing.addDataSource("south", new ItemDataSource("south", south, south, false, false, null));
		routing.addDataSource("north", new ItemDataSource("north", north, north, false, false, null));
		routing.setPrimary("south");
		return routing;
	}

	static DataSource router(DataSource usual, DataSource other, BooleanSupplier choosesOther) {
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
			@Override
			protected Object determineCurrentLookupKey() {
				return choosesOther.getAsBoolean();
			}
		};
		routing.setTargetDataSources(Map.of(false, usual, true, other));
		routing.initialize();
		return routing;
	}

	/** Forward every call, as tracing libraries do. */
	static DataSource traced(DataSource target) {
		return ProxyFactory.getProxy(DataSource.class, new SingletonTargetSource(target));
	}

	/** Reveal nothing but connections. */
	static DataSource opaque(Supplier<DataSource> target) {
		return new AbstractDataSource() {
			@Override
			public Connection getConnection() throws SQLException {
				return target.get().getConnection();
			}

			@Override
			public Connection getConnection(String username, String password) throws SQLException {
				return getConnection();
			}
		};
	}

	/** Run a statement on each connection. */
	static DataSource prepared(DataSource target, Supplier<String> sql) {
		return new DelegatingDataSource(target) {
			@Override
			public Connection getConnection() throws SQLException {
				String text = sql.get();
				Connection connection = super.getConnection();
				try (Statement statement = connection.createStatement()) {
					statement.execute(text);
				}
				return connection;
			}
		};
	}

}
