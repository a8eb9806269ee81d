package org.lockspring.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.ManagedLease;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.FenceTables;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionCallback;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.contains;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;

/**
 * Counts the claims that precede the callback. {@link TransactionFenceContract} and the
 * generated programs check the data.
 */
@UsesServer("h2")
class LockedTransactionTemplateTests {

	private static final LockRequest OTHER = Client.REQUEST.withKey("other");

	private final List<String> statements = new ArrayList<>();

	/** One of its templates has the manager of another database. */
	private final Client client = Client.of(database(), new MemoryLockBackend(),
			new Client.Options().unguardedIsIntended());

	private final ApplicationContextRunner transactionBackend = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
				LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues("spring.application.name=app", "lock.correctness.backend=transaction");

	@AfterEach
	void close() {
		this.client.close();
	}

	@Test
	void laterCallsClaimOnceAlsoWithAnotherInstance() {
		assertThat(claims(template(), Client.REQUEST)).isGreaterThan(1);
		assertThat(claims(template(), Client.REQUEST)).isOne();
	}

	@Test
	void eachOfSeveralKeysIsClaimedOnce() {
		claims(template(), Client.REQUEST, OTHER);
		assertThat(claims(template(), Client.REQUEST, OTHER)).isEqualTo(2);
	}

	@Test
	void efficiencyClaimsNothing() {
		assertThat(claims(template(), Client.REQUEST.withMode(LockMode.EFFICIENCY))).isZero();
	}

	@Test
	void repeatableReadAlsoClaimsBeforeItsSnapshot() {
		LockedTransactionTemplate repeatable = template(
				(definition) -> definition.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ));
		claims(template(), Client.REQUEST);
		claims(repeatable, Client.REQUEST);
		assertThat(claims(repeatable, Client.REQUEST)).isEqualTo(2);
	}

	@Test
	void transactionThatCannotClaimDoesNotInheritTheShortcut() {
		claims(template(), Client.REQUEST);
		for (LockedTransactionTemplate template : List.of(template((definition) -> definition.setReadOnly(true)),
				withoutTransaction(), new LockedTransactionTemplate(this.client.locks, otherManager()))) {
			claims(template, Client.REQUEST);
			assertThat(claims(template, Client.REQUEST)).isOne();
		}
	}

	@Test
	void nestedCallIsNotMistakenForTheTransactionOfTheOuterOne() {
		withoutTransaction().execute(Client.REQUEST, (status) -> template().execute(OTHER, (inner) -> true));
		assertThat(claims(withoutTransaction(), Client.REQUEST)).isOne();
	}

	@Test
	void lossAfterANestedCommitIsAnUnknownOutcome() {
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> withoutTransaction().execute(Client.REQUEST, (status) -> {
				template().execute(OTHER, (inner) -> true);
				((ManagedLease) CurrentLock.leases("k").get(0)).lose(new IllegalStateException("revoked"));
				return true;
			}));
	}

	@Test
	void openTransactionIsJoinedAndKeepsTheLock() {
		this.client.transaction.executeWithoutResult((outer) -> {
			boolean isNew = template().execute(Client.REQUEST, (status) -> status.isNewTransaction());
			assertThat(isNew).isFalse();
			assertThat(this.client.locks.locks()).hasSize(1);
		});
		assertThat(this.client.locks.locks()).isEmpty();
	}

	@Test
	void transactionKeepsItsName() {
		String name = template((definition) -> definition.setName("deposit")).execute(Client.REQUEST,
				(status) -> TransactionSynchronizationManager.getCurrentTransactionName());
		assertThat(name).isEqualTo("deposit");
	}

	@Test
	void transactionBackendRollsBackOnRequestWithoutAnException() {
		this.transactionBackend.run((context) -> {
			JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
			jdbc.execute("CREATE TABLE note (id INT)");
			LockedTransactionTemplate template = new LockedTransactionTemplate(context.getBean(LockTemplate.class),
					context.getBean(PlatformTransactionManager.class));
			template.execute(Client.REQUEST, (status) -> jdbc.update("INSERT INTO note VALUES (1)"));
			template.execute(Client.REQUEST, (status) -> {
				status.setRollbackOnly();
				return jdbc.update("INSERT INTO note VALUES (2)");
			});
			assertThat(jdbc.queryForList("SELECT id FROM note", Integer.class)).containsExactly(1);
		});
	}

	@Test
	void transactionBackendRefusesWhatItWouldIgnore() {
		this.transactionBackend.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			DefaultTransactionDefinition serializable = new DefaultTransactionDefinition();
			serializable.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
			TransactionCallback<Boolean> never = (status) -> {
				throw new AssertionError("The callback has run");
			};
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> new LockedTransactionTemplate(locks,
						context.getBean(PlatformTransactionManager.class), serializable)
					.execute(Client.REQUEST, never))
				.withMessageContaining("ISOLATION_SERIALIZABLE");
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> new LockedTransactionTemplate(locks, otherManager()).execute(Client.REQUEST, never))
				.withMessageContaining("another manager");
		});
	}

	private LockedTransactionTemplate template() {
		return new LockedTransactionTemplate(this.client.locks, this.client.manager);
	}

	private LockedTransactionTemplate template(Consumer<DefaultTransactionDefinition> settings) {
		DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
		settings.accept(definition);
		return new LockedTransactionTemplate(this.client.locks, this.client.manager, definition);
	}

	private LockedTransactionTemplate withoutTransaction() {
		return template((definition) -> definition.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS));
	}

	private PlatformTransactionManager otherManager() {
		JdbcTransactionManager other = new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
		other.setTransactionExecutionListeners(this.client.manager.getTransactionExecutionListeners());
		return other;
	}

	/** Return how many statements have used the fence table before the callback. */
	private int claims(LockedTransactionTemplate template, LockRequest... requests) {
		this.statements.clear();
		return template.executeAll(List.of(requests), (status) -> this.statements.size());
	}

	private DataSource database() {
		Thread caller = Thread.currentThread();
		DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1") {

			@Override
			public Connection getConnection() throws SQLException {
				Connection real = super.getConnection();
				Connection counted = mock(Connection.class, delegatesTo(real));
				doAnswer((call) -> {
					String sql = call.getArgument(0);
					// Another thread deletes old rows
					if (caller.equals(Thread.currentThread())) {
						LockedTransactionTemplateTests.this.statements.add(sql);
					}
					return real.prepareStatement(sql);
				}).when(counted).prepareStatement(contains("lock_fence"));
				return counted;
			}

		};
		try (JdbcFencingGuard guard = new JdbcFencingGuard(database, "memory", Duration.ofSeconds(1),
				JdbcFencingGuard.DEFAULT_RETENTION)) {
			FenceTables.create(database);
		}
		return database;
	}

}
