package org.lockspring.faults.resource;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import de.bwaldvogel.mongo.MongoServer;
import de.bwaldvogel.mongo.backend.memory.MemoryBackend;
import org.bson.Document;
import org.lockspring.faults.history.Accepted;
import org.lockspring.faults.history.Resource;
import org.lockspring.faults.workload.Counter;
import org.lockspring.faults.workload.Documents;
import org.lockspring.faults.workload.Journal;
import org.lockspring.faults.workload.Lookups;
import org.lockspring.faults.workload.Requests;
import org.lockspring.faults.workload.Retries;
import org.lockspring.faults.workload.Rush;
import org.lockspring.faults.workload.Savepoints;
import org.lockspring.faults.workload.Transfers;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServer;

import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * A database, a Redis and a server that speaks the protocol of MongoDB. They remember
 * every write which they accepted. Nobody harms them, unless the database has the locks
 * too.
 */
public final class Resources implements AutoCloseable {

	private static final int MONEY = 1000;

	private static final Duration RECOVERY = Duration.ofSeconds(60);

	private static final String SCHEMA = """
			CREATE TABLE resource (name VARCHAR(200) PRIMARY KEY, value BIGINT NOT NULL);
			CREATE TABLE control_fence (name VARCHAR(200) PRIMARY KEY, token BIGINT NOT NULL);
			CREATE TABLE accepted (seq {numbered} PRIMARY KEY, name VARCHAR(200) NOT NULL,
				operation VARCHAR(100) NOT NULL, token BIGINT, was BIGINT NOT NULL, became BIGINT NOT NULL);
			CREATE INDEX accepted_by_name ON accepted (name, seq);
			""";

	/** The database sleeps when everything is done but the commit itself. */
	private static final String SLOW_COMMIT = """
			CREATE TABLE slow_commit (seconds FLOAT NOT NULL);
			CREATE FUNCTION sleep() RETURNS trigger LANGUAGE plpgsql AS
				$$ BEGIN PERFORM pg_sleep(NEW.seconds); RETURN NULL; END $$;
			CREATE CONSTRAINT TRIGGER sleep AFTER INSERT ON slow_commit DEFERRABLE INITIALLY DEFERRED
				FOR EACH ROW EXECUTE FUNCTION sleep();
			""";

	/** MySQL has no deferred triggers, so it sleeps in the last statement instead. */
	private static final String[] SLOW_STATEMENT = { "CREATE TABLE slow_commit (seconds FLOAT NOT NULL)",
			"CREATE TRIGGER slow AFTER INSERT ON slow_commit FOR EACH ROW DO SLEEP(NEW.seconds)" };

	private final Database database;

	private final DriverManagerDataSource dataSource;

	private final JdbcTemplate jdbc;

	private final Map<Integer, FaultProxy> links = new HashMap<>();

	private final RedisServer register = RedisServer.start();

	private final MongoServer documentServer = new MongoServer(new MemoryBackend());

	private final String documentUrl = this.documentServer.bindAndGetConnectionString();

	private final MongoClient documentClient = MongoClients.create(this.documentUrl);

	/**
	 * Start the servers, and create tables, also those of the library.
	 * @param database which database
	 */
	public Resources(Database database) {
		this.database = database;
		this.dataSource = database.create();
		this.jdbc = new JdbcTemplate(this.dataSource);
		String platform = database.name().toLowerCase(Locale.ROOT);
		new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-fence-" + platform + ".sql"),
				new ClassPathResource("org/lockspring/jdbc/schema-lock-" + platform + ".sql"),
				new ClassPathResource("org/lockspring/jdbc/schema-run-" + platform + ".sql"),
				new ByteArrayResource(
						SCHEMA.replace("{numbered}", database.numbered()).getBytes(StandardCharsets.UTF_8)))
			.execute(this.dataSource);
		if (database == Database.POSTGRESQL) {
			this.jdbc.execute(SLOW_COMMIT);
		}
		else if (database == Database.MYSQL) {
			Stream.of(SLOW_STATEMENT).forEach(this.jdbc::execute);
		}
	}

	/**
	 * Return a way to the database.
	 * @return a template without a pool
	 */
	public JdbcTemplate jdbc() {
		return this.jdbc;
	}

	/**
	 * Return which database it is.
	 * @return the database
	 */
	public Database database() {
		return this.database;
	}

	/**
	 * Return how applications reach the database.
	 * @return a JDBC URL without parameters
	 */
	public String url() {
		return Objects.requireNonNull(this.dataSource.getUrl());
	}

	/**
	 * Return a way to the database that can be cut for one worker.
	 * @param worker the number of the worker
	 * @return the same proxy each time
	 */
	public FaultProxy link(int worker) {
		return this.links.computeIfAbsent(worker, (key) -> FaultProxy.to("127.0.0.1", port()));
	}

	/**
	 * Return how a worker reaches the database through its {@linkplain #link link}.
	 * @param worker the number of the worker
	 * @return a JDBC URL
	 */
	public String linkUrl(int worker) {
		return url().replace(":" + port() + "/", ":" + link(worker).port() + "/");
	}

	private int port() {
		return URI.create(url().substring(url().indexOf("//"))).getPort();
	}

	/**
	 * Execute a statement as soon as the database is there again.
	 * @param sql the statement
	 */
	public void executeAfterCrash(String sql) {
		long start = System.nanoTime();
		while (true) {
			try {
				this.jdbc.execute(sql);
				return;
			}
			catch (DataAccessException ex) {
				// In recovery still
				if (System.nanoTime() - start > RECOVERY.toNanos()) {
					throw ex;
				}
			}
		}
	}

	/**
	 * Kill half of the connections to the database, whatever they are used for. If it has
	 * no statement for that, cut all connections of the workers' links.
	 */
	public void killConnections() {
		String killers = this.database.killers();
		if (killers == null) {
			this.links.values().forEach(FaultProxy::cutAll);
			return;
		}
		for (String killer : this.jdbc.queryForList(killers, String.class)) {
			try {
				this.jdbc.execute(killer);
			}
			catch (DataAccessException ex) {
				// It has ended meanwhile
			}
		}
	}

	/**
	 * Return what an application sets to use them.
	 * @return properties
	 */
	public Map<String, String> properties() {
		return Map.of("spring.datasource.url", url(), "spring.datasource.username",
				Objects.requireNonNull(this.dataSource.getUsername()), "spring.datasource.password",
				Objects.requireNonNull(this.dataSource.getPassword()),
				"spring.datasource.hikari.exception-override-class-name", BrokenConnections.class.getName(),
				"spring.jpa.database", this.database.jpa(), "faults.register-port",
				String.valueOf(this.register.port()), "faults.mongodb-url", this.documentUrl);
	}

	/**
	 * Create what one run uses.
	 * @param run its name
	 */
	public void create(String run) {
		this.jdbc.batchUpdate("INSERT INTO resource (name, value) VALUES (?, ?)",
				names().stream().map((name) -> new Object[] { run + "/" + name, initial(name) }).toList());
		this.jdbc.batchUpdate("INSERT INTO control_fence (name, token) VALUES (?, 0)",
				names().stream().map((name) -> new Object[] { run + "/" + name }).toList());
		documents().insertOne(new Document("_id", run + "/document").append("value", 0L).append("log", List.of()));
	}

	private MongoCollection<Document> documents() {
		return this.documentClient.getDatabase(Documents.NAME).getCollection(Documents.NAME);
	}

	private static List<String> names() {
		List<String> names = new ArrayList<>(List.of("call", "reactive", Rush.NAME));
		for (int i = 0; i < Counter.COUNTERS; i++) {
			names.add("counter-" + i);
		}
		for (int i = 0; i < Transfers.ACCOUNTS; i++) {
			names.add("account-" + i);
		}
		for (int i = 0; i < Requests.ENTITIES; i++) {
			names.add("entity-" + i);
		}
		for (int i = 0; i < Retries.COUNTERS; i++) {
			names.add("retry-" + i);
		}
		for (int i = 0; i < Savepoints.COUNTERS; i++) {
			names.add("savepoint-" + i);
		}
		for (int i = 0; i < Lookups.VALUES; i++) {
			names.add("lookup-" + i);
		}
		for (int i = 0; i < Journal.JOURNALS; i++) {
			names.add("journal-" + i);
		}
		return names;
	}

	private static long initial(String name) {
		return name.startsWith("account") ? MONEY : 0;
	}

	/**
	 * Return what became of them.
	 * @param run the name of the run
	 * @return all resources
	 */
	public List<Resource> read(String run) {
		Map<String, List<Accepted>> writes = new HashMap<>();
		this.jdbc.query("SELECT name, operation, token, was, became FROM accepted WHERE name LIKE ? ORDER BY seq",
				(row) -> {
					writes.computeIfAbsent(row.getString(1), (key) -> new ArrayList<>())
						.add(new Accepted(row.getString(1), row.getString(2), row.getObject(3, Long.class),
								row.getLong(4), row.getLong(5)));
				}, run + "/%");
		Map<String, Long> values = new HashMap<>();
		this.jdbc.query("SELECT name, value FROM resource WHERE name LIKE ?", (row) -> {
			values.put(row.getString(1), row.getLong(2));
		}, run + "/%");
		List<Resource> resources = new ArrayList<>();
		for (String name : names()) {
			String key = run + "/" + name;
			List<Accepted> accepted = writes.getOrDefault(key, List.of());
			// The last entry of a journal is its value
			Long current = (name.startsWith("journal") && !accepted.isEmpty())
					? Long.valueOf(accepted.get(accepted.size() - 1).became()) : values.get(key);
			resources.add(new Resource(key, initial(name), Objects.requireNonNull(current), accepted));
		}
		// The value that this work has read is its period
		writes.forEach((key, accepted) -> {
			if (key.startsWith(run + "/once-")) {
				accepted.stream()
					.collect(Collectors.groupingBy(Accepted::was))
					.values()
					.forEach((work) -> resources.add(doneOnce(key, work)));
			}
		});
		resources.add(register(run + "/register"));
		resources.add(document(run + "/document"));
		return resources;
	}

	/** Return a resource for the work that was done for one key in one period. */
	private static Resource doneOnce(String key, List<Accepted> work) {
		return new Resource(key, 0, work.size(),
				IntStream.range(0, work.size())
					.mapToObj((i) -> new Accepted(key, work.get(i).operation(), work.get(i).token(), i, i + 1))
					.toList());
	}

	private Resource register(String key) {
		Collection<?> lines = (this.register.command("LRANGE", key + ":log", "0", "-1") instanceof Collection<?> found)
				? found : List.of();
		Object value = this.register.command("GET", key);
		return new Resource(key, 0, (value != null) ? Long.parseLong(value.toString()) : 0, accepted(key, lines));
	}

	private Resource document(String key) {
		Document found = Objects.requireNonNull(documents().find(new Document("_id", key)).first());
		return new Resource(key, 0, found.getLong("value"), accepted(key, found.getList("log", String.class)));
	}

	/** Read lines with the operation, its token, and the value before and after it. */
	private static List<Accepted> accepted(String key, Collection<?> lines) {
		return lines.stream().map((line) -> String.valueOf(line).split(" ", -1)).map((words) -> {
			Long token = words[1].isEmpty() ? null : Long.valueOf(words[1]);
			return new Accepted(key, words[0], token, Long.parseLong(words[2]), Long.parseLong(words[3]));
		}).toList();
	}

	@Override
	public void close() {
		this.links.values().forEach(FaultProxy::close);
		this.register.close();
		this.documentClient.close();
		this.documentServer.shutdownNow();
	}

}
