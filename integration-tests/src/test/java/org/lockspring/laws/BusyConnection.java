package org.lockspring.laws;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;

/** Keeps the connection of the thread's transaction busy, and reads no table. */
record BusyConnection(JdbcTemplate jdbc) {

	/** Pass on one element for each row of a streaming result. */
	<T> void stream(List<T> elements, Consumer<T> action) {
		this.jdbc.query((connection) -> {
			PreparedStatement statement = connection.prepareStatement(IntStream.range(0, elements.size())
				.mapToObj((index) -> "SELECT " + index)
				.collect(Collectors.joining(" UNION ALL ")));
			statement.setFetchSize(is("MySQL", connection) ? Integer.MIN_VALUE : 1);
			return statement;
		}, (RowCallbackHandler) (row) -> action.accept(elements.get(row.getInt(1))));
	}

	void sleep() {
		this.jdbc.execute(
				(connection) -> connection
					.prepareStatement(is("PostgreSQL", connection) ? "SELECT pg_sleep(0.2)" : "SELECT SLEEP(0.2)"),
				(PreparedStatement statement) -> statement.execute());
	}

	private static boolean is(String product, Connection connection) throws SQLException {
		return connection.getMetaData().getDatabaseProductName().equals(product);
	}

}
