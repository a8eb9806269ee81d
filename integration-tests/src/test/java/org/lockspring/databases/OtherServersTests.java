package org.lockspring.databases;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.CurrentPostgresServer;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PgBouncer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The short contract on current releases, and behind a connection pooler. */
@Tag("slow")
class OtherServersTests {

	@Nested
	@UsesServer("mysql-current")
	class CurrentMySql extends ShortContract {

		CurrentMySql() {
			super(Engine.MYSQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(MySqlServer.startCurrent()).freshDatabase();
		}

	}

	@Nested
	@UsesServer("mysql-oldest")
	class OldestMySql extends ShortContract {

		OldestMySql() {
			super(Engine.MYSQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(MySqlServer.startOldest()).freshDatabase();
		}

	}

	@Nested
	@UsesServer("postgresql-oldest")
	class OldestPostgres extends ShortContract {

		OldestPostgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(new CurrentPostgresServer(InstalledServer.POSTGRESQL_OLDEST)).database();
		}

	}

	@Nested
	@UsesServer("postgresql-current")
	class CurrentPostgres extends ShortContract {

		CurrentPostgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(new CurrentPostgresServer()).database();
		}

	}

	@Nested
	@UsesServer({ "postgresql", "pgbouncer" })
	class BehindPgBouncer extends ShortContract {

		BehindPgBouncer() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return PgBouncer.inFrontOf(PostgresServer.freshDatabase().getDatabaseName());
		}

	}

}
