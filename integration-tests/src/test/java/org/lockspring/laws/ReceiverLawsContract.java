package org.lockspring.laws;

import java.util.function.LongFunction;
import java.util.function.Supplier;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.SenderLockException;
import org.lockspring.annotation.RequiresFencingToken;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.SenderLocks;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.OwnTables;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A receiver's check is independent of its own backend. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ReceiverLawsContract {

	private ReceiverPrograms programs;

	abstract Database database();

	@BeforeAll
	void start() {
		this.programs = new ReceiverPrograms(database());
	}

	@AfterAll
	void stop() {
		this.programs.close();
	}

	@Test
	void generatedProgramsKeepTheLaws() {
		assertThat(new ProgramSearch<>(this.programs).assertLawsHold(database(), 100)).containsKeys("accepted",
				"refused: stale");
	}

	@ParameterizedTest
	@ValueSource(strings = { "TO_TRANSACTION: [ NEWER OLDER ]", "TO_TRANSACTION ROW_NONE: [ TWIN ]",
			"TO_REDIS: NEWER [ NEWER ]", "ROW_REDIS: [ SAME ]", "TO_REDIS ROW_NONE: [ LOCAL ]",
			"TO_REDIS: [ LOCAL OLDER ]" })
	void shrunkProgramKeepsTheLaws(String program) {
		assertThat(this.programs.check(program)).matches((verdict) -> !verdict.violated());
	}

	@Test
	void transactionBackendWorksWithoutTheTableAndChecksSendersOnceItExists() {
		try (ReactiveDatabase database = new ReactiveDatabase(database())) {
			database.jdbc().execute("ALTER TABLE lock_fence RENAME TO hidden");
			ApplicationContext receiver = database.start(OwnTables.only("lock")::initialize, ReceiverPrograms.JDBC,
					"lock.correctness.backend=transaction");
			Supplier<String> locked = () -> receiver.getBean(LockTemplate.class)
				.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS), LockLease::key);
			LongFunction<String> send = (token) -> receiver.getBean(TransactionTemplate.class)
				.execute((status) -> receiver.getBean(SenderLocks.class)
					.execute(ReceiverPrograms.header("k", new FencingToken(token)), "k", (lease) -> locked.get()));
			assertThat(locked.get()).isEqualTo("k");
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> send.apply(32))
				.withMessageContaining("lock.intended.unchecked-senders");

			database.jdbc().execute("ALTER TABLE hidden RENAME TO lock_fence");
			assertThat(locked.get()).isEqualTo("k");
			assertThat(database.jdbc().queryForList("SELECT * FROM lock_fence")).isEmpty();
			assertThat(send.apply(34)).isEqualTo("k");
			assertThatExceptionOfType(SenderLockException.class).isThrownBy(() -> send.apply(33));
		}
	}

	@Test
	void handlerOnTheTransactionBackendNeedsTheTableAtStartup() {
		WebApplicationContextRunner receiver = new WebApplicationContextRunner().withBean(Handler.class)
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
					LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
					LockHttpAutoConfiguration.class))
			.withPropertyValues(database().create().toArray(String[]::new))
			.withPropertyValues("lock.correctness.backend=transaction");
		receiver.withInitializer(OwnTables.only("lock"))
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("need the table lock_fence"));
		receiver.run((context) -> assertThat(context).hasNotFailed());
	}

	static class Handler {

		@RequiresFencingToken(resource = "k")
		public void handle() {
		}

	}

}
