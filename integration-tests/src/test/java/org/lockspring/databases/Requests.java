package org.lockspring.databases;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import org.lockspring.testing.FaultProxy;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Records the requests that reach a database. Unlike {@link Statements}, it also sees
 * those that the driver sends by itself.
 */
final class Requests implements AutoCloseable {

	private static final String SYNC = "S\0\0\0\4";

	private static final String BEGIN_OF_A_REQUEST = "Q\0\0\0\nBEGIN\0";

	private static final char COM_QUERY = 3;

	private final Queue<String> sent = new ConcurrentLinkedQueue<>();

	private final FaultProxy relay;

	private final DriverManagerDataSource database;

	Requests(DatabaseFixture fixture) {
		this.relay = FaultProxy.to("127.0.0.1", fixture.port()).only((bytes) -> {
			String text = new String(bytes, StandardCharsets.ISO_8859_1);
			if (isRequest(fixture.engine, text)) {
				this.sent.add(text.replaceAll("[^!-~]+", " "));
			}
			return false;
		});
		String url = fixture.database.getUrl().replace(":" + fixture.port(), ":" + this.relay.port());
		this.database = new DriverManagerDataSource(url + switch (fixture.engine) {
			case POSTGRESQL -> "?prepareThreshold=0"; // shows the SQL each time
			case MYSQL -> "?sslMode=DISABLED";
			case MARIADB -> "";
		}, fixture.database.getUsername(), fixture.database.getPassword());
	}

	/** A long request arrives in pieces, of which only one counts. */
	private static boolean isRequest(Engine engine, String piece) {
		if (engine == Engine.POSTGRESQL) {
			return piece.endsWith(SYNC) || (piece.startsWith("Q\0\0") && !piece.startsWith(BEGIN_OF_A_REQUEST));
		}
		// MySQL's driver sends the header of a long packet by itself
		return piece.length() >= 4 && piece.charAt(3) == 0 && (piece.length() == 4 || piece.charAt(4) == COM_QUERY);
	}

	DriverManagerDataSource database() {
		return this.database;
	}

	/**
	 * Return the requests of a job. The shortest of some runs counts, because the first
	 * ones do more, and the pool and the cleanup send requests of their own.
	 */
	List<String> of(int runs, Predicate<String> counts, Runnable job) {
		return IntStream.range(0, runs).mapToObj((run) -> {
			this.sent.clear();
			job.run();
			return this.sent.stream().filter(counts).toList();
		}).min(Comparator.comparingInt(List::size)).orElseThrow();
	}

	@Override
	public void close() {
		this.relay.close();
	}

}
