package org.lockspring.sql;

import javax.sql.DataSource;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

@Tag("extended")
class BuiltInDialectTests {

	@Nested
	@UsesServer("h2")
	class H2 extends PooledContract {

		@Override
		DataSource database() {
			return h2("");
		}

	}

	@Nested
	@Tag("slow")
	@UsesServer("postgresql")
	class Postgres extends PooledContract {

		@Override
		DataSource database() {
			return PostgresServer.freshDatabase();
		}

	}

	@Nested
	@Tag("slow")
	@UsesServer("mysql")
	class MySql extends PooledContract {

		@Override
		DataSource database() {
			return MySqlServer.freshDatabase();
		}

	}

	@Nested
	@Tag("slow")
	@UsesServer("mariadb")
	class MariaDb extends PooledContract {

		@Override
		DataSource database() {
			return MariaDbServer.freshDatabase();
		}

	}

}
