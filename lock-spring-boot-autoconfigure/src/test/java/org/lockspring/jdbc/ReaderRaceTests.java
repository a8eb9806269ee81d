package org.lockspring.jdbc;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.lockspring.LockMode;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** Another instance acts between the statements of a reader that has found a writer. */
@Tag("slow")
@UsesServer({ "h2", "postgresql", "mysql", "mariadb" })
class ReaderRaceTests {

	static final List<String> PLATFORMS = List.of("h2", "postgresql", "mysql", "mariadb");

	/** More than a reader sends. */
	private static final int STATEMENTS = 8;

	private final HikariDataSource pool = new HikariDataSource();

	private final CountedStatements statements = new CountedStatements(this.pool);

	private final List<LockEntry> writers = new ArrayList<>();

	private JdbcLockBackend instance;

	private JdbcLockBackend other;

	private String namespace;

	@AfterEach
	void close() {
		this.instance.close();
		this.other.close();
		this.pool.close();
	}

	@ParameterizedTest
	@FieldSource("PLATFORMS")
	void gapOfOneStatementBetweenWritersCanAdmitTheReader(String platform) {
		connect(platform);
		assertThat(IntStream.range(0, STATEMENTS).filter((gap) -> {
			findWriter();
			Optional<LockEntry> reader = read((statement) -> {
				if (statement == gap) {
					releaseWriters();
				}
				else {
					tryToWrite();
				}
			});
			assertOneHolderThatLeavesNothing(reader);
			return reader.isPresent();
		})).as("gaps that admit the reader").isNotEmpty();
	}

	@ParameterizedTest
	@FieldSource("PLATFORMS")
	void readerThatComesAndGoesLetsNoWriterInBesideIt(String platform) {
		connect(platform);
		IntStream.range(0, STATEMENTS).forEach((moment) -> {
			findWriter();
			releaseWriters();
			assertOneHolderThatLeavesNothing(read((statement) -> {
				if (statement == moment) {
					release(Entries.granted(this.other, attempt(true)));
					tryToWrite();
				}
			}));
		});
	}

	@ParameterizedTest
	@FieldSource("PLATFORMS")
	void otherReadersNeverMakeTheLockBusy(String platform) {
		connect(platform);
		for (boolean leaves : List.of(true, false)) {
			IntStream.range(0, STATEMENTS).forEach((moment) -> {
				findWriter();
				releaseWriters();
				assertThat(read((statement) -> {
					if (statement == moment) {
						LockEntry reader = Entries.granted(this.other, attempt(true));
						if (leaves) {
							release(reader);
						}
					}
				})).hasValueSatisfying(ReaderRaceTests::release);
			});
		}
	}

	@ParameterizedTest
	@FieldSource("PLATFORMS")
	void waitingWriterGoesFirst(String platform) {
		connect(platform);
		findWriter();
		this.other.reserve(attempt(false)).toCompletableFuture().join();
		releaseWriters();
		assertThat(read((statement) -> release(Entries.granted(this.other, attempt(false))))).isEmpty();
	}

	private void connect(String platform) {
		this.pool.setDataSource(SqlServers.freshDatabase(platform, "lock"));
		this.pool.setMaximumPoolSize(3);
		this.instance = new JdbcLockBackend(this.statements.dataSource(), Duration.ofDays(7), LongTtl.VALUE);
		this.other = new JdbcLockBackend(this.pool, Duration.ofDays(7), LongTtl.VALUE);
	}

	private void findWriter() {
		this.namespace = UUID.randomUUID().toString();
		tryToWrite();
		assertThat(Entries.ifFree(this.instance, attempt(true))).isEmpty();
	}

	private Optional<LockEntry> read(IntConsumer beforeStatement) {
		this.statements.beforeEach(beforeStatement);
		Optional<LockEntry> reader = Entries.ifFree(this.instance, attempt(true));
		this.statements.beforeEach((statement) -> {
		});
		return reader;
	}

	private void assertOneHolderThatLeavesNothing(Optional<LockEntry> reader) {
		tryToWrite();
		assertThat(this.writers).hasSize(reader.isPresent() ? 0 : 1);
		reader.ifPresent(ReaderRaceTests::release);
		releaseWriters();
		assertThat(this.other.findAll(this.namespace, 10)).isEmpty();
	}

	private void tryToWrite() {
		Entries.ifFree(this.other, attempt(false)).ifPresent(this.writers::add);
	}

	private void releaseWriters() {
		this.writers.forEach(ReaderRaceTests::release);
		this.writers.clear();
	}

	private static void release(LockEntry entry) {
		assertThat(entry.release().toCompletableFuture().join()).isEqualTo(Ownership.HELD);
	}

	private LockAttempt attempt(boolean shared) {
		return new LockAttempt(this.namespace + ":{key}", UUID.randomUUID().toString(), LockMode.EFFICIENCY,
				LongTtl.VALUE, "key", shared);
	}

}
