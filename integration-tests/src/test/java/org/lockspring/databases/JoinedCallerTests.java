package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.jpa.HibernateHints;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Orders.Stock;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** The messages for a lock in its caller's transaction, with JPA on MySQL. */
@Tag("slow")
@UsesServer({ "redis", "mysql" })
@ExtendWith(OutputCaptureExtension.class)
class JoinedCallerTests extends ShopFixture {

	private static final String ATTRIBUTE = "Set joinTransaction = false on the lock of Orders.Stock#";

	JoinedCallerTests() {
		super(Engine.MYSQL);
	}

	@ParameterizedTest
	@CsvSource({ "redis, false", "redis, true", "jdbc, false" })
	void claimInAStreamingTransactionIsAdvisedTheAttribute(String backend, boolean takeovers, CapturedOutput output) {
		Instance instance = instance(8, backend, "lock.fencing.jdbc.terminate-stale-transactions=" + takeovers);

		assertThatException().isThrownBy(() -> stream(instance, Stock::correctJoining))
			.withStackTraceContaining("Streaming result set");
		assertThat(warnings(output)).singleElement().asString().contains(ATTRIBUTE + "correctJoining");

		stream(instance, Stock::take);
		assertThat(stock()).containsExactly(-1, -1);
		assertThat(warnings(output)).hasSize(1);
	}

	@Test
	void lockInTheMethodsOwnTransactionNeedsNoAttribute() {
		Instance instance = instance(8, "transaction");
		instance(1, "redis"); // creates the table that the fixture empties

		stream(instance, Stock::correctJoining);

		assertThat(stock()).containsExactly(-1, -1);
	}

	@Test
	void refreshInAStreamingTransactionIsAdvisedTheAttributeAtItsFirstRow(CapturedOutput output) {
		Instance instance = instance(8, "redis");

		stream(instance, (stock, id) -> {
			stock.efficientJoining(id);
			assertThat(warnings(output)).singleElement().asString().contains(ATTRIBUTE + "efficientJoining");
		});
		assertThat(warnings(output)).hasSize(1);

		int logged = output.getOut().length();
		stream(instance, Stock::efficient);
		assertThat(output.getOut().substring(logged)).doesNotContain("Streaming");
		assertThat(stock()).containsExactly(-2, -2);
	}

	@Test
	void ownStatementInAStreamingTransactionIsNotBlamedOnTheLock() {
		Instance instance = instance(8, "redis");

		assertThatException()
			.isThrownBy(
					() -> instance.methods().now("job", () -> stream(instance, (stock, id) -> instance.balance(id))))
			.withStackTraceContaining("Streaming result set");

		assertThat(instance.reports()).isEmpty();
	}

	@Test
	void runsOfOneTransactionDrawOneWarning(CapturedOutput output) {
		Instance instance = instance(8, "redis", "lock.intended.old-snapshot=*");
		Orders orders = instance.get(Orders.class);
		IntConsumer take = instance.get(Stock.class)::efficientInCaller;

		assertThatIllegalStateException()
			.isThrownBy(() -> orders.place(List.of(1), Methods.NOTHING, take.andThen((id) -> {
				throw new IllegalStateException("sold out");
			})));
		orders.place(List.of(1), Methods.NOTHING, take);
		orders.place(List.of(1, 2), Methods.NOTHING, take);
		orders.place(List.of(2), Methods.NOTHING, take);

		assertThat(warnings(output)).singleElement().asString().contains("ends inside the open transaction");
		assertThat(instance.reports()).singleElement().asString().contains("can deadlock");
	}

	@Test
	void methodThatReadsForUpdateServesAllCallersAtReadCommitted() {
		List<Instance> shop = shop();
		Phaser read = new Phaser(10);

		assertThat(concurrently(shop, 10, false,
				(instance, basket) -> instance.get(Orders.class)
					.place(basket, read::arriveAndAwaitAdvance, (id) -> takeForUpdate(instance, id))))
			.hasSize(9)
			.hasOnlyElementsOfType(CannotAcquireLockException.class);
		assertThat(concurrently(shop, 10, false,
				(instance, basket) -> instance.get(Orders.class)
					.placeAtReadCommitted(basket, read::arriveAndAwaitAdvance, (id) -> takeForUpdate(instance, id))))
			.isEmpty();

		assertThat(stock()).containsExactly(-11, -11);
	}

	@Test
	void entityWhoseTransactionCannotBeginIsNotAdvisedOne() throws SQLException {
		Instance instance = instance(1, "redis");
		EntityManagerFactory factory = instance.get(EntityManagerFactory.class);
		instance.dataSource().setConnectionTimeout(250);
		try (EntityManager view = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
			instance.get(LockTemplate.class).execute("a", (lease) -> {
				view.find(JpaAccounts.Account.class, 1).balance++;
				view.unwrap(SessionImplementor.class).getJdbcCoordinator().getLogicalConnection().manualDisconnect();
				try (Connection last = instance.dataSource().getConnection()) {
					assertThatExceptionOfType(CannotCreateTransactionException.class)
						.isThrownBy(() -> instance.inTransaction(Methods.NOTHING));
				}
				return null;
			});
		}
		finally {
			TransactionSynchronizationManager.unbindResourceIfPossible(factory);
		}

		assertThat(instance.reports()).isEmpty();
	}

	private static void takeForUpdate(Instance instance, int id) {
		instance.methods().waiting("product:" + id, () -> {
			int stock = instance.jdbc()
				.queryForObject("SELECT balance FROM account WHERE id = ? FOR UPDATE", Integer.class, id);
			instance.jdbc().update("UPDATE account SET balance = ? WHERE id = ?", stock - 1, id);
		});
	}

	/** Stream both products in one transaction. */
	private static void stream(Instance instance, ObjIntConsumer<Stock> take) {
		EntityManager entities = SharedEntityManagerCreator
			.createSharedEntityManager(instance.get(EntityManagerFactory.class));
		place(instance, (stock) -> {
			try (Stream<JpaAccounts.Account> rows = entities
				.createQuery("FROM JpaAccounts$Account WHERE id < 3", JpaAccounts.Account.class)
				.setHint(HibernateHints.HINT_FETCH_SIZE, Integer.MIN_VALUE)
				.getResultStream()) {
				rows.forEach((product) -> take.accept(stock, product.id));
			}
		});
	}

	private static List<String> warnings(CapturedOutput output) {
		return output.getOut()
			.lines()
			.filter((line) -> line.contains("WARN") && line.contains("lock-inside-transaction"))
			.toList();
	}

}
