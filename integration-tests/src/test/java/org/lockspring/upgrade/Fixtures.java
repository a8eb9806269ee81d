package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import org.bson.Document;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.RedisServer;

import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * Restores the data that earlier commits have written into real servers. Never edit or
 * regenerate a fixture: add one for a new stored format.
 * <p>
 * Tokens follow the server's clock, and locks, records and periods end by it. Each
 * fixture is therefore restored one hour ahead of that clock. Nothing in it has expired,
 * and only a library that reads its counter can issue a larger token.
 */
final class Fixtures {

	/** When the fixtures for MariaDB were written. */
	static final Instant WRITTEN = Instant.parse("2020-06-15T12:00:00Z");

	private static final Duration LEAD = Duration.ofHours(1);

	private static final Pattern MICROSECONDS = Pattern.compile("\\b\\d{16}\\b");

	private static final Pattern TIME = Pattern.compile("\\b(?:(\\d{16})|\\d{13})\\b");

	private Fixtures() {
	}

	/** A calendar period cannot be moved, so the clock of the sessions is set back. */
	static DriverManagerDataSource mariaDb(String fixture) {
		DriverManagerDataSource database = (DriverManagerDataSource) MariaDbServer.freshDatabase();
		new ResourceDatabasePopulator(resource(fixture)).execute(database);
		return withClock(database, WRITTEN.minus(LEAD));
	}

	/** Return sessions of a MariaDB database whose clock stands still. */
	static DriverManagerDataSource withClock(DriverManagerDataSource database, Instant time) {
		String url = database.getUrl().split("\\?", 2)[0] + "?sessionVariables=timestamp=" + time.getEpochSecond();
		return new DriverManagerDataSource(url, database.getUsername(), database.getPassword());
	}

	/** For fixtures whose times have no effect. */
	static DataSource postgres(String fixture) {
		DataSource database = PostgresServer.freshDatabase();
		new ResourceDatabasePopulator(resource(fixture)).execute(database);
		return database;
	}

	static void restore(String fixture, RedisServer redis) throws IOException {
		for (String line : movedAhead(fixture)) {
			String[] columns = line.split("\t", 3);
			redis.command("SET", columns[0], columns[1], "PX", columns[2]);
		}
	}

	static MongoDatabaseFactory mongoDb(String fixture) throws IOException {
		MongoDatabaseFactory database = MongoServer.shared().newDatabase();
		movedAhead(fixture).forEach((command) -> database.getMongoDatabase().runCommand(Document.parse(command)));
		return database;
	}

	/** Move all tokens (microseconds) and dates (milliseconds) by the same time. */
	private static List<String> movedAhead(String fixture) throws IOException {
		String text = resource(fixture).getContentAsString(StandardCharsets.UTF_8);
		long target = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now().plus(LEAD));
		Matcher token = MICROSECONDS.matcher(text);
		long shift = token.find() ? target - Long.parseLong(token.group()) : 0;
		return TIME.matcher(text)
			.replaceAll((time) -> String
				.valueOf(Long.parseLong(time.group()) + ((time.group(1) != null) ? shift : shift / 1000)))
			.lines()
			.filter((line) -> !line.startsWith("#"))
			.toList();
	}

	private static Resource resource(String fixture) {
		return new ClassPathResource(fixture, Fixtures.class);
	}

}
