package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * A property that stops the start. A test generates the entries of the configuration
 * metadata from {@link #all()}.
 *
 * @param advice what to write instead: sentences without the last period
 * @param replacement a property that takes the same values, so that a tool may rename it
 */
record RemovedProperty(String name, String advice, @Nullable String replacement) {

	static List<RemovedProperty> all() {
		return Stream
			.concat(Stream.of("lock.jdbc", "lock.fencing.jdbc", "lock.once").flatMap(RemovedProperty::ofTable),
					others())
			.toList();
	}

	private static Stream<RemovedProperty> ofTable(String prefix) {
		return Stream.of(
				new RemovedProperty(prefix + ".initialize-schema",
						"Use lock.tables.initialize, which takes the same values and applies to all tables",
						"lock.tables.initialize"),
				of(prefix + ".schema",
						"Set lock.tables.initialize=never, and create the tables with a migration or with "
								+ "spring.sql.init.schema-locations and spring.sql.init.mode=always. "
								+ "To name the schema that has the tables, use lock.tables.schema"),
				of(prefix + ".platform",
						"Remove it: lock.tables.initialize detects the database. For a database that "
								+ "the library does not know, declare a SqlDialect bean"),
				of(prefix + ".continue-on-error", "Remove it: lock.tables.initialize continues after an error, "
						+ "and the start fails if an annotated method cannot use its table"));
	}

	private static Stream<RemovedProperty> others() {
		return Stream.of(
				of("lock.annotation.self-invocation",
						"In place of 'ignore', set lock.intended.call-on-this=*. "
								+ "Such a call is now an error by default"),
				of("lock.duplicates.compare-arguments",
						"Remove it: the arguments of a small request are always compared. "
								+ "To choose what is compared, set the attribute 'key' of @RejectDuplicates"),
				of("lock.duplicates.reject-unknown-holders",
						"Remove it: double submissions are recognized with any width of the column 'owner'"),
				of("lock.intended.unprotected",
						"Move each subject to the lock.intended.<id> of its report, such as "
								+ "lock.intended.unused-token. Each report ends with the entry to add"),
				of("lock.intended.properties",
						"Move each name to lock.intended.unknown-property, "
								+ "lock.intended.suspect-value or lock.intended.tokens-not-sent, as its report shows. "
								+ "Append * to include the names below it"),
				of("lock.intended.keys-in-both-modes",
						"Move each prefix to lock.intended.key-in-two-stores, and append * to it"),
				of("lock.leader.check-listeners",
						"In place of 'false', set lock.intended.listener-without-election=*. The check is the default"));
	}

	private static RemovedProperty of(String name, String advice) {
		return new RemovedProperty(name, advice, null);
	}

}
