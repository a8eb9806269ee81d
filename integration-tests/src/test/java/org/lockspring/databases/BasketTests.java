package org.lockspring.databases;

import java.util.List;
import java.util.concurrent.Phaser;
import java.util.function.ObjIntConsumer;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.databases.Orders.Stock;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.transaction.PlatformTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Concurrent {@link Orders} on two instances, with JPA and locks in Redis. */
@Tag("slow")
@UsesServer("redis")
class BasketTests {

	private static final String TAKEOVERS = "lock.fencing.jdbc.terminate-stale-transactions=true";

	private static final String ATTRIBUTE = "Set joinTransaction = false on the lock of Orders.Stock#";

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

		@Test
		void byDefaultAnOldSnapshotOfTheCallerIsRefused() {
			List<Throwable> refusals = order(shop(), 10, false, Stock::patientJoining);

			assertThat(refusals).hasSize(9)
				.hasOnlyElementsOfType(CannotAcquireLockException.class)
				.allSatisfy((refusal) -> assertThat(refusal).matches(new RetryableLockFailures())
					.hasMessageContaining(ATTRIBUTE + "patientJoining")
					.hasMessageNotContaining("READ COMMITTED"));
			assertThat(stock()).containsExactly(-1, -1);
		}

		@Test
		void eachWarningAboutOneOrderAdvisesTheAttribute() {
			Instance instance = instance(8, "redis");

			order(List.of(instance), 1, false, Stock::patientJoining);

			assertThat(instance.reports()).hasSize(2)
				.allMatch((report) -> report.contains(ATTRIBUTE + "patientJoining"));
		}

		@Test
		void methodWithoutItsOwnTransactionIsNotAdvisedTheAttribute() {
			assertThat(order(shop(), 2, false, Stock::correctInCaller)).singleElement()
				.satisfies((refusal) -> assertThat(refusal).hasMessageContaining("before the transaction begins")
					.hasMessageNotContaining("joinTransaction"));
		}

	}

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

	}

	abstract static class Contract extends ShopFixture {

		Contract(Engine engine) {
			super(engine);
		}

		@Test
		void allOrdersAreServed() {
			List<Instance> shop = shop();
			ObjIntConsumer<Stock> correct = (stock, id) -> stock.correct(id, Methods.NOTHING);

			assertThat(order(shop, 10, true, Stock::efficient)).isEmpty();
			assertThat(stock()).containsExactly(-10, -10);
			assertThat(order(shop, 10, true, correct)).isEmpty();
			assertThat(stock()).containsExactly(-20, -20);
			assertThat(order(shop, 10, false, correct)).isEmpty();
			assertThat(stock()).containsExactly(-30, -30);
			assertThat(shop).flatMap(Instance::reports).isEmpty();
		}

		@ParameterizedTest
		@EnumSource
		void byDefaultTheCallersKeepTheirLocksAndBlockEachOther(LockMode mode) {
			Phaser step = new Phaser(2);

			List<Throwable> refusals = order(shop(), 2, true, (stock, id) -> {
				try {
					if (mode == LockMode.EFFICIENCY) {
						stock.efficientJoining(id);
					}
					else {
						stock.correctJoining(id);
					}
				}
				finally {
					step.arriveAndAwaitAdvance();
				}
			});

			assertThat(refusals).hasSize(2).hasOnlyElementsOfType(LockNotAcquiredException.class);
			assertThat(refusals.get(0)).hasMessageContainingAll("deadlock", "itself holds 'product:1'",
					"one annotation");
			assertThat(stock()).containsExactly(-1, -1);
		}

		@Test
		void oneAnnotationForAllKeysServesAllOrders() {
			List<Instance> shop = shop();

			assertThat(concurrently(shop, 10, true, (instance, basket) -> instance.get(Orders.class)
				.placeLocked(basket, instance.get(Stock.class)::correctInCaller))).isEmpty();

			assertThat(stock()).containsExactly(-10, -10);
			assertThat(shop).flatMap(Instance::reports).isEmpty();
		}

		@Test
		void ordersJoinAtReadCommittedIfTheirKeysAreInOneOrder() {
			Phaser read = new Phaser(10);

			assertThat(concurrently(shop(), 10, false, (instance, basket) -> instance.get(Orders.class)
				.placeAtReadCommitted(basket, read::arriveAndAwaitAdvance, instance.get(Stock.class)::correctInCaller)))
				.isEmpty();

			assertThat(stock()).containsExactly(-10, -10);
		}

		@Test
		void recipeForTheTemplateServesAllOrders() {
			List<Instance> shop = shop();
			Phaser read = new Phaser(10);

			assertThat(concurrently(shop, 10, true,
					(instance, basket) -> instance.get(Orders.class)
						.place(basket, read::arriveAndAwaitAdvance,
								(id) -> instance.get(Stock.class)
									.withTemplate(id, instance.get(LockTemplate.class),
											instance.get(PlatformTransactionManager.class)))))
				.isEmpty();

			assertThat(stock()).containsExactly(-10, -10);
			assertThat(shop).flatMap(Instance::reports).isEmpty();
		}

		@Test
		void oneOrderDrawsOneWarningWithWhatApplies() {
			List<Instance> shop = shop();

			order(shop.subList(0, 1), 1, false, Stock::efficientJoining);
			shop.get(1)
				.get(Orders.class)
				.placeAtReadCommitted(List.of(1), Methods.NOTHING, shop.get(1).get(Stock.class)::efficientInCaller);

			assertThat(shop.get(0).reports()).singleElement()
				.asString()
				.contains("deadlock", ATTRIBUTE + "efficientJoining")
				.doesNotContain("snapshot", "outside the transaction");
			assertThat(shop.get(1).reports()).singleElement()
				.asString()
				.contains("outside the transaction")
				.doesNotContain("deadlock", "joinTransaction", "snapshot");
		}

		@Test
		void listenerWhoseWriteIsLostIsAdvisedANewTransaction() {
			Instance instance = instance(8, "redis");
			Stock stock = instance.get(Stock.class);

			instance.get(Orders.class).afterCommit(() -> stock.efficientInCaller(1));
			instance.get(Orders.class).afterCommit(() -> stock.correctInCaller(1));

			assertThat(stock()).containsExactly(0, 0);
			List<String> reports = instance.reports();
			assertThat(reports).hasSize(2).allMatch((report) -> report.contains("(propagation = REQUIRES_NEW)"));

			instance.get(Orders.class).afterCommit(() -> stock.efficientJoining(1));
			instance.get(Orders.class).afterCommit(() -> stock.correctJoining(1));
			instance.get(Orders.class).afterCommit(() -> stock.correctAtOnce(1));

			assertThat(stock()).containsExactly(-3, 0);
			assertThat(instance.reports()).isEqualTo(reports);
		}

		@ParameterizedTest
		@ValueSource(strings = { "redis", "jdbc" })
		void frozenHolderIsRejectedAndItsSuccessorGoesOn(String backend) {
			Instance frozen = instance(8, backend, TAKEOVERS);
			Instance successor = instance(8, backend, TAKEOVERS);
			Holder holder = this.callers.hold((pause) -> place(frozen, (stock) -> stock.correct(1, pause)));
			successor.expire("product:1");

			this.callers.complete(() -> place(successor, (stock) -> stock.correct(1, Methods.NOTHING)));
			this.callers.complete(() -> place(successor, (stock) -> stock.correct(1, Methods.NOTHING)));

			holder.resumeAndFailWith(LockLostException.class);
			assertThat(stock()).containsExactly(-2, 0);
		}

		@ParameterizedTest
		@CsvSource({ "redis, false", "redis, true", "jdbc, false", "transaction, false" })
		void firstCallNeedsOneConnectionBesideItsCallers(String backend, boolean takeovers) {
			Instance instance = instance(2, backend, TAKEOVERS.replace("true", String.valueOf(takeovers)));

			place(instance, (stock) -> stock.take(1));
			place(instance, (stock) -> stock.take(1));
			place(instance, (stock) -> stock.migrated(2));

			assertThat(stock()).containsExactly(-2, -1);
			assertThat(instance.reports()).isEmpty();
		}

		@Test
		void refusedCallIsNoCodeWithoutATransaction() {
			Instance instance = instance(8, "redis", TAKEOVERS);
			this.callers.hold((pause) -> instance.get(Stock.class).correct(1, pause));

			instance.methods()
				.now("order", () -> assertThatExceptionOfType(LockNotAcquiredException.class)
					.isThrownBy(() -> instance.get(Stock.class).correctAtOnce(1)));

			assertThat(instance.reports()).isEmpty();
		}

	}

}
