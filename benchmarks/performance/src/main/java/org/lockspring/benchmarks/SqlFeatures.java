package org.lockspring.benchmarks;

import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import jakarta.persistence.EntityManager;
import org.lockspring.FencingTokenHeader;
import org.lockspring.annotation.RequiresFencingToken;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.SenderLocks;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.FenceTables;
import org.redisson.api.RLock;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/**
 * The {@link Features} that need a SQL database. With one key, a transaction reads an
 * account and writes it back. With several, it is one bulk update.
 */
final class SqlFeatures {

	static final String DATABASE = "features";

	private static final String CLAIM_BY_HAND = "a claim by hand";

	private static final int ACCOUNTS = 5;

	private final Site.Server server;

	private final JobStack stack;

	/** Reads the results, through connections that no case uses. */
	private final JdbcTemplate results;

	private SqlFeatures(Site rival, Site.Server server, JobStack stack) {
		this.server = server;
		this.stack = stack;
		new JdbcTemplate(new DriverManagerDataSource(stack.serverUrl(rival.port(server))))
			.execute("CREATE DATABASE " + DATABASE);
		SingleConnectionDataSource database = new SingleConnectionDataSource(url(rival), true);
		FenceTables.create(database);
		this.results = new JdbcTemplate(database);
		this.results.execute("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
		IntStream.range(0, ACCOUNTS).forEach((id) -> this.results.update("INSERT INTO account VALUES (?, 0)", id));
		stack.otherTables().forEach(this.results::execute);
		this.results.execute("CREATE TABLE done (name VARCHAR(100) PRIMARY KEY)");
		this.results
			.execute("CREATE TABLE held (name VARCHAR(100) PRIMARY KEY, owner VARCHAR(36), expires_at TIMESTAMP)");
	}

	static List<Feature> all(Site rival) {
		SqlFeatures mysql = new SqlFeatures(rival, Site.Server.MYSQL, new JpaOnMySql());
		SqlFeatures postgres = new SqlFeatures(rival, Site.Server.POSTGRESQL, new JdbcOnPostgres());
		String jpa = "Fenced transaction, JPA on MySQL";
		String jdbc = "Fenced transaction, JDBC on PostgreSQL";
		return List.of(mysql.fenced(jpa, 1, false), mysql.fenced(jpa, 5, false), mysql.againstSingleLocks(jpa, 5),
				mysql.fenced("Inside the caller's transaction, JPA on MySQL", 1, true),
				mysql.fenced("Inside the caller's transaction, JPA on MySQL", 5, true), mysql.transactionBackend(1),
				mysql.transactionBackend(5), postgres.fenced(jdbc, 20, false), postgres.fenced(jdbc, 1000, false),
				postgres.fenced("Inside the caller's transaction, JDBC on PostgreSQL", 1, true),
				postgres.fenced("Inside the caller's transaction, JDBC on PostgreSQL", 5, true),
				R2dbcFeatures.fenced().committing(postgres.fencedBalance(List.of(R2dbcFeatures.KEY))),
				postgres.jdbcBackend(2), postgres.jdbcBackend(20), postgres.firstRun(), postgres.duplicate(),
				postgres.lastRun(), postgres.receiver(), postgres.handler());
	}

	private Feature fenced(String name, int count, boolean inside) {
		List<String> keys = Feature.keys(this.server + (inside ? "-inside" : "-fenced"), count);
		return Feature
			.exclusive(name, Feature.size(count, "key"), Site.redissonLock(count),
					(site) -> fenced(ours(site), keys, inside), (site) -> locked(site, site.redisson(keys), count))
			.committing(fencedBalance(keys));
	}

	/** Unlike a group, these locks exclude the callers that lock only one of the keys. */
	private Feature againstSingleLocks(String name, int count) {
		List<String> keys = Feature.keys("single", count);
		return Feature
			.exclusive(name, Feature.size(count, "key"), "Redisson `getMultiLock(locks)`",
					(site) -> fenced(ours(site), keys, false),
					(site) -> locked(site,
							Operation.of(() -> site.redisson()
								.getMultiLock(keys.stream().map(site.redisson()::getLock).toArray(RLock[]::new))),
							count))
			.committing(fencedBalance(keys));
	}

	private Feature transactionBackend(int count) {
		List<String> keys = Feature.keys("transaction", count);
		return Feature
			.exclusive("Backend `transaction`, JPA on MySQL", Feature.size(count, "key"), "`SELECT ... FOR UPDATE`",
					(site) -> fenced(ours(site, "lock.correctness.backend=transaction"), keys, false),
					(site) -> forUpdate(plain(site), count))
			.committing(this::balance);
	}

	private Operation forUpdate(ApplicationContext context, int count) {
		EntityManager entities = context.getBean(EntityManager.class);
		LockedCalls calls = context.getBean(LockedCalls.class);
		return request(context, (body) -> calls.unlocked(() -> {
			if (entities.createNativeQuery("SELECT * FROM account WHERE id < ? FOR UPDATE SKIP LOCKED", Account.class)
				.setParameter(1, count)
				.getResultList()
				.size() == count) {
				body.run();
			}
		})).doing(work(context, count));
	}

	private Feature jdbcBackend(int count) {
		List<String> keys = Feature.keys("jdbc", count);
		return Feature.exclusive("Several keys, backend `jdbc` on PostgreSQL", Feature.size(count, "key"),
				"one `INSERT` and one `DELETE`",
				(site) -> Operation.of(ours(site, "lock.efficiency.backend=jdbc").getBean(LockTemplate.class), keys),
				(site) -> rows(plain(site).getBean(JdbcTemplate.class), keys.toArray(String[]::new)));
	}

	private static Operation rows(JdbcTemplate jdbc, String[] names) {
		return (body) -> {
			String owner = UUID.randomUUID().toString();
			if (jdbc
				.update("INSERT INTO held SELECT unnest(?), ?, now() + INTERVAL '30 s' ON CONFLICT (name) DO UPDATE "
						+ "SET owner = excluded.owner, expires_at = excluded.expires_at WHERE held.expires_at < now()",
						names, owner) == names.length) {
				body.run();
			}
			jdbc.update("DELETE FROM held WHERE name = ANY (?) AND owner = ?", names, owner);
		};
	}

	private Feature firstRun() {
		Supplier<String> keys = () -> "once:" + UUID.randomUUID();
		return Feature
			.granted("`once` on PostgreSQL, a first run", "", "`INSERT` by hand", (site) -> once(site, keys),
					(site) -> insert(site, keys))
			.committing(this::balance);
	}

	private Feature duplicate() {
		return Feature
			.refused("`once` on PostgreSQL, a duplicate", "", "`INSERT` by hand",
					(site) -> done(site, once(site, () -> "duplicate")),
					(site) -> done(site, insert(site, () -> "duplicate")))
			.committing(this::balance);
	}

	private Feature lastRun() {
		return Feature.granted("`LockRuns.findLast` on PostgreSQL", "", "`SELECT` by hand", (site) -> {
			done(site, once(site, () -> "last"));
			LockRuns runs = ours(site).getBean(LockRuns.class);
			return Operation.query(() -> runs.findLast("last").isPresent());
		}, (site) -> {
			done(site, insert(site, () -> "last"));
			JdbcTemplate jdbc = plain(site).getBean(JdbcTemplate.class);
			return Operation.query(() -> jdbc.queryForList("SELECT * FROM done WHERE name = ?", "last").size() == 1);
		});
	}

	/** Let the rival complete the work first. */
	private static Operation done(Site site, Operation operation) {
		if (site.isRival()) {
			operation.attempt(Thread::onSpinWait);
		}
		return operation;
	}

	private Operation once(Site site, Supplier<String> keys) {
		LockedCalls.Once once = ours(site).getBean(LockedCalls.Once.class);
		Operation operation = (body) -> once.run(keys.get(), body);
		return operation.doing(work(ours(site), 1));
	}

	private Operation insert(Site site, Supplier<String> keys) {
		JdbcTemplate jdbc = plain(site).getBean(JdbcTemplate.class);
		LockedCalls calls = plain(site).getBean(LockedCalls.class);
		Operation first = Operation
			.query(() -> jdbc.update("INSERT INTO done VALUES (?) ON CONFLICT DO NOTHING", keys.get()) == 1)
			.doing(work(plain(site), 1));
		return (body) -> calls.unlocked(() -> first.attempt(body));
	}

	private Feature receiver() {
		return Feature.granted("`SenderLocks` on PostgreSQL", "", CLAIM_BY_HAND, (site) -> {
			SenderLocks senders = ours(site).getBean(SenderLocks.class);
			LockedCalls calls = ours(site).getBean(LockedCalls.class);
			Operation operation = (body) -> calls
				.unlocked(() -> senders.execute(tokenFor("sent"), "sent", (lease) -> Operation.run(body)));
			return operation.doing(work(ours(site), 1));
		}, (site) -> {
			Accounts accounts = plain(site).getBean(Accounts.class);
			return Operation.query(() -> Operation.run(() -> accounts.depositWithClaim(0, 1)));
		}).committing(fencedBalance(List.of("sent")));
	}

	private Feature handler() {
		return Feature
			.granted("`@RequiresFencingToken` on PostgreSQL", "", CLAIM_BY_HAND,
					(site) -> post(site, "/fenced", tokenFor("posted")), (site) -> post(site, "/claimed", "1"))
			.committing(fencedBalance(List.of("posted")));
	}

	private Operation post(Site site, String path, String token) {
		return WebFeatures.measured(site, () -> {
			ApplicationContext context = site.application(
					List.of(LockingAccountApplication.class, Submissions.Web.class, Receiver.class),
					"spring.datasource.url=" + url(site));
			HttpRequest request = WebFeatures.request(context, path)
				.header(FencingTokenHeader.NAME, token)
				.POST(BodyPublishers.noBody())
				.build();
			return () -> WebFeatures.send(request).statusCode() == 200;
		});
	}

	private static String tokenFor(String key) {
		return "\"" + key + "\";token=\"1\";owner=\"sender\"";
	}

	private Operation fenced(ApplicationContext context, List<String> keys, boolean inside) {
		LockedCalls calls = context.getBean(LockedCalls.class);
		return request(context,
				inside ? (body) -> calls.unlocked(() -> calls.fenced(keys, body)) : (body) -> calls.fenced(keys, body))
			.doing(work(context, keys.size()));
	}

	/** Return the transaction without the starter, under another library's lock. */
	private Operation locked(Site site, Operation lock, int keys) {
		LockedCalls calls = plain(site).getBean(LockedCalls.class);
		return request(plain(site), (body) -> lock.attempt(() -> calls.unlocked(body))).doing(work(plain(site), keys));
	}

	private Operation request(ApplicationContext context, Operation operation) {
		if (!isJpa()) {
			return operation;
		}
		OpenInView view = context.getBean(OpenInView.class);
		return (body) -> view.around((id) -> operation.attempt(body)).accept(0);
	}

	private Runnable work(ApplicationContext context, int keys) {
		String bulk = " SET balance = balance + 1 WHERE id < " + ACCOUNTS;
		if (isJpa()) {
			EntityManager entities = context.getBean(EntityManager.class);
			return (keys == 1) ? () -> entities.find(Account.class, 0L).balance++
					: () -> entities.createQuery("UPDATE Account" + bulk).executeUpdate();
		}
		Accounts accounts = context.getBean(Accounts.class);
		JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
		return (keys == 1) ? () -> accounts.depositInOpenTransaction(0) : () -> jdbc.update("UPDATE account" + bulk);
	}

	private long balance() {
		return number("SELECT balance FROM account WHERE id = 0");
	}

	/** A transaction that claims no token would look fast. */
	private LongSupplier fencedBalance(List<String> keys) {
		String claimed = keys.stream()
			.collect(Collectors.joining("}', 'app:{", "SELECT COUNT(*) FROM lock_fence WHERE resource IN ('app:{",
					"}')"));
		return () -> {
			Contestant.require(number(claimed) == keys.size(), "Not all tokens were claimed");
			return balance();
		};
	}

	private long number(String query) {
		return Objects.requireNonNull(this.results.queryForObject(query, Long.class));
	}

	/** Return the application with the starter, and the settings of the README. */
	private ApplicationContext ours(Site site, String... backend) {
		String[] properties = Stream
			.concat(Stream.of("spring.datasource.url=" + url(site), "lock.tables.initialize=always"),
					Stream.of(backend))
			.toArray(String[]::new);
		return site.application(
				isJpa() ? List.of(LockingJpaApplication.class, LockedCalls.class) : List
					.of(LockingAccountApplication.class, LockedCalls.class, LockedCalls.Once.class, Receiving.class),
				properties);
	}

	private ApplicationContext plain(Site site) {
		return site.application(List.of(isJpa() ? JpaApplication.class : AccountApplication.class, LockedCalls.class),
				"spring.datasource.url=" + url(site));
	}

	private boolean isJpa() {
		return this.server == Site.Server.MYSQL;
	}

	private String url(Site site) {
		return this.stack.url(site.port(this.server), DATABASE);
	}

	@ImportAutoConfiguration(LockHttpAutoConfiguration.class)
	static class Receiving {

	}

	@RestController
	static class Receiver {

		private final Accounts accounts;

		Receiver(Accounts accounts) {
			this.accounts = accounts;
		}

		@PostMapping("/fenced")
		@RequiresFencingToken(resource = "posted")
		@Transactional
		void fenced() {
			this.accounts.depositInOpenTransaction(0);
		}

		@PostMapping("/claimed")
		void claimed(@RequestHeader(FencingTokenHeader.NAME) long token) {
			this.accounts.depositWithClaim(0, token);
		}

	}

}
