package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.lockspring.internal.report.Report;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.internal.FenceClaim;

/**
 * How one kind of database sets and finds {@linkplain Mark marks}, and ends their
 * transactions. A mark lasts as long as the claim that has set it.
 * <p>
 * Each transaction has a <em>gate</em>. A successor keeps it closed from its look at the
 * marks until the termination, so that nobody begins to borrow from the transaction
 * between the two.
 */
public interface MarkStatements {

	/** How long an older transaction may take to end by itself. */
	Duration GRACE = Duration.ofSeconds(1);

	/**
	 * Fail if the database refuses a function that marks or gates need. The caller's
	 * transaction can continue.
	 */
	void tryFunctions(JdbcSession session);

	/**
	 * Claim and set a mark, without a further request unless the claim is blocked.
	 * @param claim the ordinary claim
	 * @return {@code false}, within the {@link #GRACE}, if a marked transaction may block
	 * the claim. The caller's transaction can continue
	 */
	boolean tryClaim(FenceTable table, Mark mark, Consumer<FenceTable> claim);

	/**
	 * As {@link #tryClaim}, for the claims of a table.
	 * @param marks those of the claims that have one
	 * @return also {@code false} if the ordinary claim returns that
	 */
	boolean tryClaims(JointTable table, List<Mark> marks, Predicate<JointTable> claim);

	/** As {@link FenceTable#claimAndCheck}, with a mark. */
	default boolean claimAndCheck(FenceTable table, Mark mark) {
		return false;
	}

	/**
	 * Set the mark of a transaction that borrows from another one, if that is possible.
	 */
	boolean borrow(JdbcSession session, Mark mark);

	/**
	 * As {@link #borrow}, for a transaction that borrows from itself. It must call
	 * {@link #liftExemption} before it ends, and before it calls this method again.
	 */
	boolean exempt(JdbcSession session, Mark mark);

	void liftExemption(JdbcSession session, Mark mark);

	/**
	 * Wait for a successor that has closed a gate, unless closing it and terminating are
	 * one statement.
	 * @return {@code false} if it is still closed after the {@link #GRACE}
	 */
	boolean passGate(JdbcSession session, int transaction);

	/** Return whether one statement both checks a mark and ends its connection. */
	boolean terminatesAtOnce();

	/** Return whether all connections with one URL see who borrows from a transaction. */
	boolean spansSchemas();

	/** Return whether the next two methods also work in an open transaction. */
	boolean searchesInTransaction();

	/** Return the open transactions whose marks show an older token of a key. */
	List<Older> findOlder(JdbcSession session, FenceClaim claim);

	/**
	 * Ask whether a session has a proxy that makes a termination unsafe. Neither starts a
	 * snapshot, nor ends the caller's transaction.
	 */
	Optional<Report> findProxy(JdbcSession session);

	/** Return whether such a proxy takes a termination for the failure of its server. */
	boolean mayCauseFailover();

	/**
	 * End the connection of a transaction.
	 * @return {@code false} if it has ended already, or must be spared for now
	 */
	boolean terminate(JdbcSession session, Older older);

	/** Return whether an error of {@link #terminate} is due to a missing privilege. */
	boolean isDenied(SQLException error);

	/** Return the grants that the user lacks to end its own sessions. */
	List<String> missingGrants(JdbcSession session);

	/** Return the grant with which the user can end the sessions of other users. */
	String grantForOtherUsers(JdbcSession session);

	/**
	 * A marked transaction.
	 *
	 * @param session the server's id of its connection
	 * @param young whether it may still return its connection without passing its gate
	 */
	record Older(long session, int transaction, long token, boolean young) {
	}

}
