package org.lockspring.databases;

import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Servers that only share a protocol are reported, and still run under 'fail'. */
@Tag("slow")
class LookalikeTests {

	@ParameterizedTest
	@UsesServer({ "mysql", "postgresql" })
	@CsvSource({ "MYSQL, 8.0.11-TiDB-v8.5.0, tidb", "MYSQL, 8.0.30-Vitess, vitess",
			"MYSQL, 5.7.25-OceanBase_CE-v4.3.5.0, oceanbase", "POSTGRESQL, 11.2-YB-2.20.1.0-b0, yugabytedb" })
	void versionOfTheDriver(Engine engine, String version, String name) {
		assertReported(() -> Disguise.version(engine.freshDatabase(), version), name);
	}

	@ParameterizedTest
	@UsesServer("postgresql")
	@CsvSource({ "FUNCTION version() RETURNS text RETURN 'CockroachDB CCL v24.1.0', cockroachdb",
			"VIEW pg_extension AS SELECT 'spock' AS extname, multi-primary" })
	void catalogOfTheServer(String standIn, String name) {
		assertReported(() -> {
			HikariDataSource pool = Instance.pool(Engine.POSTGRESQL.freshDatabase(), 4);
			pool.setConnectionInitSql("SET search_path TO public, pg_catalog");
			new JdbcTemplate(pool).execute("CREATE " + standIn);
			return pool;
		}, name);
	}

	@Test
	@UsesServer("mysql")
	void groupReplicationOnlyWithSeveralPrimaries() {
		try (InnoDbServer server = MySqlServer.start()) {
			JdbcTemplate admin = new JdbcTemplate(server.freshDatabase());
			admin.execute("INSTALL PLUGIN group_replication SONAME 'group_replication.so'");
			assertThat(reports(Instance.pool(server.freshDatabase(), 4), "jdbc")).isEmpty();
			admin.execute("SET GLOBAL group_replication_single_primary_mode = OFF");
			assertReported(() -> Instance.pool(server.freshDatabase(), 4), "multi-primary");
		}
	}

	@Test
	@UsesServer("mariadb")
	void galera() {
		assertReported(() -> answering("SELECT 'wsrep_on', 'ON'"), "galera");
	}

	@Test
	@UsesServer("mariadb")
	void serverThatRefusesTheQuery() {
		assertReported(() -> answering("SHOW NOTHING"), "unknown-server");
	}

	@ParameterizedTest
	@EnumSource
	@UsesServer({ "mysql", "mariadb", "postgresql" })
	void supportedServerIsNotReported(Engine engine) {
		assertThat(reports(Instance.pool(engine.freshDatabase(), 4), "jdbc")).isEmpty();
	}

	private static HikariDataSource answering(String query) {
		return Disguise.pool(Engine.MARIADB.freshDatabase(), (call) -> {
			if (Arrays.toString(call.getArguments()).contains("'wsrep_on'")) {
				call.getArguments()[0] = query;
			}
			return call.proceed();
		});
	}

	private static void assertReported(Supplier<HikariDataSource> pool, String name) {
		assertThat(reports(pool.get(), "transaction")).singleElement()
			.asString()
			.contains("add '" + name + "' to lock.intended.unknown-server");
		assertThat(reports(pool.get(), "jdbc", "lock.intended.unknown-server=" + name)).isEmpty();
	}

	private static List<String> reports(HikariDataSource pool, String backend, String... properties) {
		try (Instance instance = new Instance(pool, backend,
				StringUtils.addStringToArray(properties, "lock.on-mistake=fail"))) {
			List<String> atStartup = instance.reports();
			instance.methods().now("key", Methods.NOTHING);
			instance.methods().daily("key", Methods.NOTHING);
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(() -> {
				instance.methods().once("key", Methods.NOTHING);
				instance.methods().once("key", Methods.NOTHING);
			});
			assertThat(instance.reports()).isEqualTo(atStartup);
			return atStartup;
		}
	}

}
