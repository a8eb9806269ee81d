package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;

import org.lockspring.LockRequest;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlText;

/**
 * The database and schema in which a connection finds unqualified tables.
 *
 * @param url may contain credentials
 * @param quote the quotation mark of identifiers
 * @param schema empty if it is not known
 */
public record Location(String url, String quote, String catalog, String schema) {

	/** Ask a connection, which can take a round trip. */
	static Location of(Connection connection, SqlDialect dialect) throws SQLException {
		DatabaseMetaData database = connection.getMetaData();
		String url = String.valueOf(database.getURL());
		String quote = database.getIdentifierQuoteString();
		String query = dialect.text(SqlText.CURRENT_SCHEMA);
		try {
			if (query.isEmpty()) {
				return new Location(url, quote, Objects.toString(connection.getCatalog(), ""),
						Objects.toString(connection.getSchema(), ""));
			}
			try (Statement statement = connection.createStatement(); ResultSet result = statement.executeQuery(query)) {
				return new Location(url, quote, "", result.next() ? result.getString(1) : "");
			}
		}
		catch (SQLException ex) {
			LostTransactions.failed(connection, ex);
			// PostgreSQL answers no query after an error in the transaction
			return new Location(url, quote, "", "");
		}
	}

	/** Return the location for messages, without credentials and other URL parameters. */
	@Override
	public String toString() {
		// Credentials precede the host, as in //user:secret@ and :user/secret@, or follow
		// it
		String address = this.url.replaceFirst("(?<=//)[^/;?(]*@|(?<=:)\\w+/[^@?;]*(?=@)", "")
			.replaceFirst("(?s)[?;(].*", "");
		return address + (this.schema.isEmpty() ? "" : " (schema " + LockRequest.describe(this.schema) + ")");
	}

}
