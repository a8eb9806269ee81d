package org.lockspring.testing;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.util.Assert;

/**
 * A real {@code mongod} as a process on a free port of the loopback interface. Killed
 * when it is closed, at the latest when the JVM ends.
 */
public final class MongoServer implements AutoCloseable {

	private static @Nullable MongoServer shared;

	private final Path directory = ServerProcess.newDirectory("mongodb");

	private final int port = FreePorts.next();

	private final List<String> command;

	private volatile ServerProcess process;

	private final MongoClient client;

	private MongoServer(List<String> launcher, String... options) {
		this(InstalledServer.MONGODB, launcher, options);
	}

	private MongoServer(InstalledServer version, List<String> launcher, String... options) {
		List<String> command = new ArrayList<>(launcher);
		command.addAll(List.of(version.program().toString(), "--dbpath", this.directory.toString(), "--bind_ip",
				"127.0.0.1", "--port", String.valueOf(this.port), "--nounixsocket", "--wiredTigerCacheSizeGB", "0.25",
				"--setParameter", "enableTestCommands=1"));
		// This collection takes most of an idle server's processor time
		command.addAll(List.of("--setParameter", "diagnosticDataCollectionEnabled=false"));
		command.addAll(List.of(options));
		this.command = command;
		this.process = ServerProcess.start(this.directory, command);
		await(() -> this.process.log().contains("Waiting for connections"));
		this.client = MongoClients
			.create("mongodb://127.0.0.1:" + this.port + "/?directConnection=true&uuidRepresentation=standard");
		TestServers.started(version.label(), admin(new Document("buildInfo", 1)).getString("version") + " (process)");
	}

	/**
	 * Start a dedicated server that is no replica set, and so has no transactions.
	 * @return a server that responds
	 */
	public static MongoServer startStandalone() {
		return new MongoServer(List.of());
	}

	/** Start a standalone server of the oldest supported version. */
	public static MongoServer startOldest(String... options) {
		return new MongoServer(InstalledServer.MONGODB_OLDEST, List.of(), options);
	}

	/**
	 * Return this JVM's replica set, which has one member. Never close it. Its documents
	 * expire only during {@link #expireUntil}.
	 * @return a primary that accepts writes
	 */
	public static synchronized MongoServer shared() {
		if (shared == null) {
			shared = startReplicaSet(1, List.of()).get(0);
			// The monitor would visit the database of every finished test, once a second
			shared.setTtlMonitor(false);
		}
		return shared;
	}

	/** Start a dedicated replica set of one member, whose clock can be stepped. */
	public static MongoServer start(SteppedClock clock) {
		return startReplicaSet(1, clock.command()).get(0);
	}

	/**
	 * Start a dedicated replica set that replaces its primary within a few seconds.
	 * @return the members, of which one is the primary
	 */
	public static List<MongoServer> startReplicaSet(int size) {
		return startReplicaSet(size, List.of());
	}

	/** Start a replica set whose members are run by another program. */
	public static List<MongoServer> startReplicaSet(int size, List<String> launcher) {
		List<MongoServer> servers = new ArrayList<>();
		List<Document> members = new ArrayList<>();
		for (int i = 0; i < size; i++) {
			servers.add(new MongoServer(launcher, "--replSet", "rs", "--setParameter", "ttlMonitorSleepSecs=1"));
			members.add(new Document("_id", i).append("host", servers.get(i).address()));
		}
		MongoServer first = servers.get(0);
		first.admin(new Document("replSetInitiate", new Document("_id", "rs").append("members", members)
			.append("settings", Document.parse("{ electionTimeoutMillis: 3000, heartbeatIntervalMillis: 500 }"))));
		// Without the primary, a member that still copies its data could not complete a
		// majority
		first.await(() -> servers.stream().filter(MongoServer::isPrimary).count() == 1
				&& servers.stream().filter((server) -> server.reports("secondary")).count() == size - 1);
		return servers;
	}

	/** Return the connection string of the database {@code test} in a replica set. */
	public static String uri(List<MongoServer> members) {
		return members.stream()
			.map(MongoServer::address)
			.collect(Collectors.joining(",", "mongodb://", "/test?replicaSet=rs"));
	}

	public static MongoServer primary(List<MongoServer> members) {
		return members.stream().filter(MongoServer::isPrimary).findFirst().orElseThrow();
	}

	public int port() {
		return this.port;
	}

	public String address() {
		return "127.0.0.1:" + this.port;
	}

	/** Kill the process with signal 9. */
	public void kill() {
		this.process.kill();
	}

	/** Start the process again with its data, and do not wait for it. */
	public void restart() {
		this.process = ServerProcess.start(this.directory, this.command);
	}

	/** Stop the process with SIGSTOP. */
	public void pause() {
		this.process.signal("STOP");
	}

	public void resume() {
		this.process.signal("CONT");
	}

	public boolean isPrimary() {
		return reports("isWritablePrimary");
	}

	private boolean reports(String state) {
		try {
			return admin(new Document("hello", 1)).getBoolean(state, false);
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

	/** Let the TTL indexes of the shared server work until a condition holds. */
	public static void expireUntil(BooleanSupplier condition) {
		shared().setTtlMonitor(true);
		try {
			Assert.state(shared().process.await(Duration.ofMinutes(1), condition), "The documents do not expire");
		}
		finally {
			shared().setTtlMonitor(false);
		}
	}

	private void setTtlMonitor(boolean enabled) {
		admin(new Document("setParameter", 1).append("ttlMonitorEnabled", enabled));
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
