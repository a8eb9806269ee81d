package org.lockspring.jdbc.internal.fence;

import java.lang.reflect.UndeclaredThrowableException;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.DriverCall;

import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An ordinary Spring transaction around one statement, on the connection that the
 * statement already has. It is therefore fenced by the same rules as any other.
 */
record StatementTransaction(DataSource dataSource, Connection connection,
		Consumer<ConfigurableTransactionManager> fence) {

	/**
	 * Run the statement.
	 * @param survivesError whether to commit what a failed statement has left, as
	 * auto-commit would for the other rows of a batch
	 */
	@Nullable Object run(DriverCall statement, Predicate<SQLException> survivesError) throws Throwable {
		// Spring suspends all other holders itself. This is the one of a completed JPA
		// transaction
		Object holder = (TransactionSynchronizationManager
			.getResource(this.dataSource) instanceof ConnectionHolder bound && !bound.isSynchronizedWithTransaction())
					? TransactionSynchronizationManager.unbindResource(this.dataSource) : null;
		DataSourceTransactionManager manager = new DataSourceTransactionManager(
				new Borrowed(this.dataSource, this.connection));
		this.fence.accept(manager);
		TransactionTemplate transaction = new TransactionTemplate(manager);
		transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		transaction.setName("auto-commit statement");
		try {
			Result result = Objects.requireNonNull(transaction.execute((status) -> {
				try {
					return new Result(statement.run(), null);
				}
				catch (SQLException ex) {
					if (!survivesError.test(ex)) {
						throw new UndeclaredThrowableException(rolledBack(ex));
					}
					return new Result(null, ex);
				}
				catch (Throwable ex) {
					throw new UndeclaredThrowableException(ex);
				}
			}));
			if (result.error() != null) {
				throw result.error();
			}
			return result.value();
		}
		catch (UndeclaredThrowableException | TransactionException ex) {
			// The caller expects the driver's exception, also for a constraint that fails
			// the commit
			throw Objects.requireNonNullElse(ex.getCause(), ex);
		}
		finally {
			if (holder != null) {
				TransactionSynchronizationManager.bindResource(this.dataSource, holder);
			}
		}
	}

	/** A driver still counts the rows that a batch has changed before its error. */
	private static SQLException rolledBack(SQLException error) {
		if (!(error instanceof BatchUpdateException batch) || batch.getLargeUpdateCounts() == null
				|| LongStream.of(batch.getLargeUpdateCounts()).allMatch((rows) -> rows == Statement.EXECUTE_FAILED)) {
			return error;
		}
		long[] counts = new long[batch.getLargeUpdateCounts().length];
		Arrays.fill(counts, Statement.EXECUTE_FAILED);
		SQLException undone = new BatchUpdateException(batch.getMessage(), batch.getSQLState(), batch.getErrorCode(),
				counts, batch.getCause());
		undone.setNextException(batch.getNextException());
		undone.addSuppressed(batch);
		return undone;
	}

	private record Result(@Nullable Object value, @Nullable SQLException error) {
	}

	/** One connection, which Spring binds as that of the whole data source. */
	private static final class Borrowed extends SingleConnectionDataSource implements InfrastructureProxy {

		private final DataSource origin;

		Borrowed(DataSource origin, Connection connection) {
			super(connection, true);
			this.origin = origin;
		}

		@Override
		public Object getWrappedObject() {
			return TransactionSynchronizationUtils.unwrapResourceIfNecessary(this.origin);
		}

	}

}
