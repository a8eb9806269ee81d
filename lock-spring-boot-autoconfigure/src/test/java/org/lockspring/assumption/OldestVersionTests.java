package org.lockspring.assumption;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.internal.report.OldestVersion;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.support.StaticListableBeanFactory;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("slow")
class OldestVersionTests {

	@ParameterizedTest
	@CsvSource({ "H2, 1.4.200 (2019-10-14), H2 1.4", "H2, 2.1.214 (2022-06-13),", "PostgreSQL, 9.6.9, PostgreSQL 9.6",
			"PostgreSQL, 12.0,", "PostgreSQL, 19beta1,", "MySQL, 5.7.44-log, MySQL 5.7", "MySQL, 8.0.19,",
			"MySQL, 5.5.5-10.6.4-MariaDB, MariaDB 10.6", "MySQL, 5.5.5-10.11.2-MariaDB,", "MariaDB, 11.4.2-MariaDB,",
			"MySQL, 5.7.25-TiDB-v8.5.0," })
	void olderDatabaseIsReported(String product, String version, String reported) {
		LockMistakes mistakes = LockMistakes.failing();
		LockTables tables = new LockTables(null, "lock_", List.of());
		tables.setBeanFactory(new StaticListableBeanFactory(Map.of("reporter", mistakes.reporter())));
		tables.in(product, version).verify("url", null);
		assertThat(mistakes.reporter().reports()).filteredOn((report) -> report.risk() == Risk.OLD_SERVER)
			.extracting(Report::subject)
			.isEqualTo(Stream.ofNullable(reported).toList());
	}

	@ParameterizedTest
	@EnumSource
	void manualStatesTheSameVersion(OldestVersion oldest) {
		assertThat(Path.of("../docs/reference/stores.md")).content().contains("| " + oldest + " |");
	}

}
