package org.lockspring.databases;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLostException;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * With default settings, the successor of a paused holder works, and the stale write is
 * rejected.
 */
@Tag("slow")
class PausedHolderTests {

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

	enum Shape {

		METHOD(1), FACADE(2), INSIDE(3), SEVERAL_KEYS(4), ONCE(5);

		final int account;

		Shape(int account) {
			this.account = account;
		}

		void call(Instance instance, String key, Runnable work) {
			switch (this) {
				case METHOD -> instance.methods().now(key, work);
				case FACADE -> instance.fenced(key, () -> instance.inTransaction(work));
				case INSIDE -> instance.inTransaction(() -> instance.methods().now(key, work));
				case SEVERAL_KEYS -> instance.methods().waitingForBoth(key, key + ":b", work);
				case ONCE -> instance.methods().once(key, work);
			}
		}

	}

	abstract static class Contract extends DatabaseFixture {

		Contract(Engine engine) {
			super(engine);
		}

		/** All shapes pause at once, because each takeover waits for a second. */
		@ParameterizedTest(name = "JPA: {0}")
		@ValueSource(booleans = { false, true })
		void successorWorksWhileTheHolderIsPaused(boolean jpa) {
			try (Instance paused = start(jpa); Instance successor = start(jpa)) {
				for (boolean written : List.of(false, true)) {
					Map<Shape, Holder> holders = new EnumMap<>(Shape.class);
					Map<Shape, String> keys = new EnumMap<>(Shape.class);
					for (Shape shape : Shape.values()) {
						keys.put(shape, newKey());
						holders.put(shape, this.callers.hold((pause) -> shape.call(paused, keys.get(shape), () -> {
							if (written) {
								deposit(paused, jpa, shape, 10).run();
							}
							Runnable write = deposit(paused, jpa, shape, 10);
							pause.run();
							// JPA leaves this to the flush of its commit
							if (!jpa) {
								write.run();
							}
						})));
						successor.expire(keys.get(shape));
					}
					successor.expire(keys.get(Shape.SEVERAL_KEYS) + ":b");
					List<Caller> next = Stream.of(Shape.values())
						.map((shape) -> this.callers.start(() -> shape.call(successor, keys.get(shape),
								() -> deposit(successor, jpa, shape, 1).run())))
						.toList();
					assertThat(next).allSatisfy(Caller::assertSucceeds);
					assertThat(holders)
						.allSatisfy((shape, holder) -> holder.resumeAndFailWith(LockLostException.class));
					assertThat(this.observer.queryForList("SELECT balance FROM account", Integer.class))
						.containsOnly(written ? 2 : 1);
				}
			}
		}

		/** Read the account of a shape, and return the step that writes it back. */
		private static Runnable deposit(Instance instance, boolean jpa, Shape shape, int amount) {
			int account = shape.account;
			if (jpa) {
				return JpaAccounts.add(instance, account, amount)::flush;
			}
			int read = instance.balance(account);
			return () -> instance.jdbc().update("UPDATE account SET balance = ? WHERE id = ?", read + amount, account);
		}

		private Instance start(boolean jpa) {
			Instance instance = new Instance(Instance.pool(this.database, 8), "jdbc", jpa ? JpaAccounts.PROPERTY : "");
			// From its second call on, a method claims only in its transaction
			Stream.of(Shape.values()).forEach((shape) -> shape.call(instance, newKey(), Methods.NOTHING));
			return instance;
		}

	}

}
