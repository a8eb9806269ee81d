package org.lockspring.testing;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

/**
 * A real {@code mongod} as a process on a free port of the loopback interface. Killed
 * when it is closed, at the latest when the JVM ends.
 */
public final class MongoServer implements AutoCloseable {

	private static @Nullable MongoServer shared;

	private final Path directory = ServerProcess.newDirectory("mongodb");

	private final int port = FreePorts.next();

	private final ServerProcess process;

	private final MongoClient client;

	private MongoServer(String... options) {
		List<String> command = new ArrayList<>(List.of(InstalledServer.MONGODB.program().toString(), "--dbpath",
				this.directory.toString(), "--bind_ip", "127.0.0.1", "--port", String.valueOf(this.port),
				"--nounixsocket", "--wiredTigerCacheSizeGB", "0.25", "--setParameter", "enableTestCommands=1"));
		command.addAll(List.of(options));
		this.process = ServerProcess.start(this.directory, command);
		await(() -> this.process.log().contains("Waiting for connections"));
		this.client = MongoClients
			.create("mongodb://127.0.0.1:" + this.port + "/?directConnection=true&uuidRepresentation=standard");
		TestServers.started("mongodb", admin(new Document("buildInfo", 1)).getString("version") + " (process)");
	}

	/**
	 * Start a dedicated server that is no replica set, and so has no transactions.
	 * @return a server that responds
	 */
	public static MongoServer startStandalone() {
		return new MongoServer();
	}

	/**
	 * Return this JVM's replica set, which has one member. Never close it.
	 * @return a primary that accepts writes
	 */
	public static synchronized MongoServer shared() {
		if (shared == null) {
			MongoServer server = new MongoServer("--replSet", "rs", "--setParameter", "ttlMonitorSleepSecs=1");
			server
				.admin(Document.parse("{ replSetInitiate: { _id: 'rs', members: [{ _id: 0, host: '127.0.0.1:%d' }] } }"
					.formatted(server.port)));
			server.await(server::isPrimary);
			shared = server;
		}
		return shared;
	}

	private boolean isPrimary() {
		try {
			return admin(new Document("hello", 1)).getBoolean("isWritablePrimary");
		}
		catch (MongoException ex) {
			return false;
		}
	}

	private void await(BooleanSupplier condition) {
		if (!this.process.await(Duration.ofMinutes(1), condition)) {
			throw new IllegalStateException("MongoDB does not start: " + this.process.log());
		}
	}

	/** Run a command in the database {@code admin}. */
	public Document admin(Document command) {
		return this.client.getDatabase("admin").runCommand(command);
	}

	/** Return an empty database. */
	public MongoDatabaseFactory newDatabase() {
		return new SimpleMongoClientDatabaseFactory(this.client, "test-" + UUID.randomUUID());
	}

	/** Return another factory for a database, as a second process would have. */
	public MongoDatabaseFactory connect(MongoDatabaseFactory database) {
		return new SimpleMongoClientDatabaseFactory(this.client, database.getMongoDatabase().getName());
	}

	@Override
	public void close() {
		this.client.close();
		this.process.kill();
		ServerProcess.deleteDirectory(this.directory);
	}

}
