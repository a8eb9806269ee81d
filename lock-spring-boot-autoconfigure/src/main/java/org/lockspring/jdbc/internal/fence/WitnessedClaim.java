package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.BorrowedConnection;
import org.lockspring.jdbc.internal.ConnectionHistory;
import org.lockspring.jdbc.internal.ConnectionLocks;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.transaction.internal.ClaimStatus;

import org.springframework.jdbc.datasource.ConnectionProxy;

/**
 * The claim of an open JDBC transaction.
 *
 * @param connection the connection of that transaction
 * @param session runs statements in the transaction of the calling thread
 * @param repetition sends the claim through a data source
 * @param mark the end of the claim in the history of its connection, if that is known
 * @param setbacks answers {@link #hasHadSetback}
 */
public record WitnessedClaim(Connection connection, Witness witness, JdbcSession session,
		Consumer<DataSource> repetition, ConnectionHistory.@Nullable Mark mark,
		BooleanSupplier setbacks) implements JdbcOpenClaim {

	@Override
	public void repeat() {
		if (this.mark != null) {
			this.mark.disturb();
		}
		ConnectionLocks.with(this.connection, () -> {
			this.repetition.accept(new BorrowedConnection(OpenTransaction.unwrap(this.connection)));
			return true;
		});
	}

	@Override
	public boolean isUndisturbed() {
		return this.mark != null && this.mark.isUndisturbed();
	}

	@Override
	public ClaimStatus status(BooleanSupplier confirmed) {
		return this.witness.ask(this.session, confirmed);
	}

	@Override
	public ClaimStatus statusOn(Connection connection, BooleanSupplier confirmed) {
		return JdbcSession.borrow(connection, this.session.database(), (own) -> this.witness.ask(own, confirmed));
	}

	@Override
	public boolean hasHadSetback() {
		return this.setbacks.getAsBoolean();
	}

	@Override
	public ClaimStatus statusAfterCommit(BooleanSupplier confirmed) {
		// The template's proxy would apply the timeout of the completed transaction
		return this.witness.equals(Witness.NONE) ? ClaimStatus.NONE : this.session
			.withConnection((proxy) -> statusAfterCommit(((ConnectionProxy) proxy).getTargetConnection(), confirmed));
	}

	@Override
	public ClaimStatus statusAfterCommit(Connection committed, BooleanSupplier confirmed) {
		return JdbcSession.borrow(committed, this.session.database(), (after) -> {
			try {
				return this.witness.ask(after, confirmed);
			}
			finally {
				// The test must leave neither a lock nor a snapshot to the callbacks
				after.withConnection((connection) -> {
					if (!connection.getAutoCommit()) {
						connection.commit();
					}
					return true;
				});
			}
		});
	}

	@Override
	public boolean keepsSnapshot() {
		return OpenTransaction.keepsSnapshot(this.connection);
	}

}
