package org.lockspring.databases;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.JpaUsers.Jobs;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the requests to the database of common jobs, with JPA, open-in-view and the
 * README's settings. {@code measurements.md} publishes these numbers.
 */
@Tag("slow")
class RequestCountTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final int USERS = 200;

		/** A user that no page contains. */
		private static final int OTHER = USERS;

		private static final String CLOCK = ".{0,6}SELECT TIMESTAMPDIFF[^)]*\\)\\)";

		private final Map<String, Instance> instances = new HashMap<>();

		private Requests requests;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void createUsers() {
			this.requests = closeAtTheEnd(new Requests(this));
			instance("memory").get(Jobs.class).create(USERS + 1);
		}

		private Instance instance(String backend) {
			return this.instances.computeIfAbsent(backend,
					(absent) -> closeAtTheEnd(new Instance(Instance.pool(this.requests.database(), 4), backend,
							JpaUsers.PROPERTY, "lock.intended.shared-once-key=*", "lock.intended.key-in-two-stores=*",
							"lock.fencing.jdbc.terminate-stale-transactions=true")));
		}

		/**
		 * With one key, the job finds and changes an entity. Otherwise, it is a bulk
		 * update.
		 */
		@ParameterizedTest(name = "{0}, {1}, {2} keys, {3} users")
		@CsvSource(textBlock = """
				# shape,       backend,     keys, users, PostgreSQL, MySQL, MariaDB
				unlocked,      memory,      1,    0,     3,   5,   5
				efficient,     memory,      1,    0,     3,   5,   5
				correct,       memory,      1,    0,     4,   6,   6
				efficient,     memory,      5,    0,     2,   4,   4
				correct,       memory,      5,    0,     3,   5,   5
				correct,       memory,      20,   0,     3,   5,   5
				correct,       memory,      1000, 0,     4,   6,   6
				efficient,     memory,      5,    1,     7,   8,   8
				correct,       memory,      5,    1,     14,  15,  15
				unlocked,      memory,      1,    50,    4,   6,   6
				efficient,     memory,      1,    50,    8,   9,   9
				correct,       memory,      1,    50,    11,  12,  12
				new key,       memory,      1,    0,     4,   6,   6
				facade,        memory,      1,    0,     5,   8,   8
				facade,        memory,      5,    0,     9,   11,  11
				template,      memory,      1,    0,     5,   8,   8
				joining,       memory,      1,    0,     6,   9,   9
				joining,       memory,      5,    0,     5,   8,   8
				has read,      memory,      1,    0,     7,   14,  14
				has read,      memory,      5,    0,     6,   13,  13
				separate,      memory,      1,    0,     4,   9,   8
				once,          memory,      1,    0,     8,   10,  10
				correct,       jdbc,        1,    0,     6,   9,   8
				correct,       jdbc,        20,   0,     6,   11,  27
				correct,       transaction, 1,    0,     4,   7,   7
				correct,       transaction, 5,    1,     13,  23,  23
				""")
		void job(String shape, String backend, int keys, int users, int postgreSql, int mySql, int mariaDb) {
			Instance instance = instance(backend);
			Jobs jobs = instance.get(Jobs.class);
			List<String> locks = JpaUsers.keys(keys).stream().map((key) -> backend + ":" + key).toList();
			Runnable work = (keys == 1) ? () -> jobs.change(OTHER) : jobs::changeAll;
			// That backend reads the clock again if a row lock has taken a millisecond
			Predicate<String> clock = (request) -> backend.equals("transaction") && request.matches(CLOCK);
			// A transaction that has taken a second passes its gate
			Predicate<String> gate = (request) -> keys == 1000 && request.contains("GET_LOCK('lockspring-gate-");
			Predicate<String> counts = clock.or(gate).negate();
			List<String> sent = this.requests.of(8, counts, () -> jobs.request(() -> {
				if (users > 0) {
					jobs.page(users);
				}
				call(instance, shape, locks, work);
			}));
			assertThat(sent).hasSize(switch (this.engine) {
				case POSTGRESQL -> postgreSql;
				case MYSQL -> mySql;
				case MARIADB -> mariaDb;
			});
		}

		private void call(Instance instance, String shape, List<String> keys, Runnable work) {
			Jobs jobs = instance.get(Jobs.class);
			switch (shape) {
				case "unlocked" -> jobs.unlocked(work);
				case "efficient" -> jobs.efficient(keys, work);
				case "correct" -> jobs.correct(keys, work);
				case "new key" -> jobs.correct(List.of(newKey()), work);
				case "facade" -> jobs.facade(keys, () -> jobs.unlocked(work));
				case "joining" -> jobs.unlocked(() -> jobs.joining(keys, work));
				case "has read" -> jobs.unlocked(() -> {
					jobs.page(0);
					jobs.joining(keys, work);
				});
				case "separate" -> jobs.unlocked(() -> jobs.separate(keys, work));
				case "once" -> jobs.once(newKey(), work);
				case "template" -> instance.get(LockTemplate.class)
					.execute(LockRequest.of(keys.get(0)).withMode(LockMode.CORRECTNESS), (lease) -> {
						jobs.unlocked(work);
						return null;
					});
				default -> throw new IllegalArgumentException(shape);
			}
		}

		@ParameterizedTest
		@CsvSource({ "false, 1250, 1450", "true, 450, 850" })
		void loopOverLoadedUsers(boolean together, int postgreSql, int innoDb) {
			Jobs jobs = instance("memory").get(Jobs.class);
			List<LockRequest> all = JpaUsers.keys(USERS).stream().map(LockRequest::of).toList();
			Consumer<JpaUsers.User> change = (user) -> jobs.unlocked(() -> jobs.change(user.id));
			List<String> sent = this.requests.of(1, (request) -> true, () -> jobs.request(() -> {
				List<JpaUsers.User> users = jobs.page(USERS);
				if (together) {
					instance("memory").get(LockTemplate.class).executeAll(all, (lease) -> {
						users.forEach(change);
						return null;
					});
				}
				else {
					users.forEach((user) -> jobs.efficient(List.of("user:" + user.id), () -> jobs.change(user.id)));
				}
			}));
			assertThat(sent.size()).isBetween(2 * USERS, (this.engine == Engine.POSTGRESQL) ? postgreSql : innoDb);
		}

	}

}
