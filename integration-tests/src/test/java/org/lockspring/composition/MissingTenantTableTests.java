package org.lockspring.composition;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/** The library has created its tables, but only in the default database. */
class MissingTenantTableTests {

	@ParameterizedTest
	@CsvSource({ "memory, lock_fence", "jdbc, lock_entry", "transaction, lock_entry" })
	@UsesServer("h2")
	void onH2(String backend, String table) {
		check(backend, table, ThreadDataSources.database(),
				table.equals("lock_fence") ? ThreadDataSources.database() : ThreadDataSources.database("fence"));
	}

	/** The failed claim has aborted the transaction. */
	@Test
	@Tag("slow")
	@UsesServer("postgresql")
	void onPostgres() {
		check("memory", "lock_fence", SqlServers.freshDatabase("postgresql"), SqlServers.freshDatabase("postgresql"));
	}

	private static void check(String backend, String table, DataSource south, DriverManagerDataSource north) {
		Wallets.application(backend)
			.withBean(DataSource.class, () -> ThreadDataSources.dynamic(south, north))
			.withPropertyValues("lock.tables.initialize=always")
			.run((context) -> {
				AtomicInteger runs = new AtomicInteger();
				Supplier<Integer> call = () -> {
					context.getBean(Wallets.class).inTransaction(runs::incrementAndGet);
					return runs.get();
				};
				assertThat(call.get()).isOne();
				String message = catchThrowable(() -> ThreadDataSources.as("north", call)).getMessage();
				assertThat(message).contains(north.getUrl().replaceFirst(";.*", ""), table, "set lock.tables.schema")
					.doesNotContain("=always");
				new JdbcTemplate(north)
					.execute(message.substring(message.indexOf("CREATE TABLE"), message.indexOf("\n\n")));
				assertThat(ThreadDataSources.as("north", call)).isEqualTo(2);
			});
	}

}
