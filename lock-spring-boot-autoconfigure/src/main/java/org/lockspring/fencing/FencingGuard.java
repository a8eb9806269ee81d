package org.lockspring.fencing;

import java.util.SortedMap;

/**
 * Guards a resource: remembers its newest fencing token and refuses older ones.
 * <p>
 * The guard must check and store a token in one atomic step, which must be part of the
 * write that it guards (in a database: of its transaction). A holder claims
 * <em>before</em> it reads the data that it will change. If it claimed only with the
 * final write, the guard would accept a lost update.
 * <p>
 * The library uses every bean of this type. A bean of your own implementation turns off
 * the auto-configured guard of the {@code DataSource}. To keep that database fenced, also
 * declare a {@link org.lockspring.jdbc.JdbcFencingGuard} bean.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface FencingGuard {

	/**
	 * Accept and remember a token that is newer than all earlier tokens of the resource.
	 * The same acquisition can claim with the newest token again.
	 * <p>
	 * May block while a transaction of an older holder is open.
	 * @param resource the name of the resource; for a lock, the lock's full name
	 * @param token the token of the caller's lease
	 * @throws StaleFencingTokenException if the guard has accepted a newer token, or an
	 * equal one of another acquisition
	 * @throws RuntimeException if the guard cannot check the token. The claim then does
	 * not count, although the token may have been stored if only the response was lost
	 */
	void claim(String resource, FencingToken token);

	/**
	 * Return the guard for tokens that other applications have sent. Their store is
	 * unknown, so it must compare them whichever backend this application uses.
	 * @return a guard with the same claims as this one, and the same object for each
	 * call; by default, this guard
	 */
	default FencingGuard forSenders() {
		return this;
	}

	/**
	 * Return whether a claim of the current thread would become part of its open
	 * transaction, and therefore guard the resource until that transaction ends.
	 * @return {@code false} if no transaction is open on the data of this guard
	 */
	default boolean joinsCurrentTransaction() {
		return false;
	}

	/**
	 * Claim as part of the transaction that is open on this thread. Called only if
	 * {@link #joinsCurrentTransaction()} returns {@code true}.
	 * @param resource the name of the resource
	 * @param token the token of the caller's lease
	 * @param hasRead whether the transaction may have read data before this call. A guard
	 * refuses the claim if the transaction would continue to see data from before the
	 * newest claim of another token
	 * @return repeats the claim in the same transaction, for another transaction of the
	 * same lease that relies on it. May run on another thread, and while the transaction
	 * is suspended. Throws an exception if the transaction no longer holds the claim
	 * @throws StaleFencingTokenException if the guard has accepted a newer token, or an
	 * equal one of another acquisition
	 */
	default Runnable claimInTransaction(String resource, FencingToken token, boolean hasRead) {
		claim(resource, token);
		return () -> {
		};
	}

	/**
	 * Return whether a claim that is the first statement of a transaction needs no claim
	 * before the transaction. It must wait for older holders, and what the transaction
	 * reads must contain everything that they have written.
	 * @return {@code false} if the data that the open transaction reads may be older than
	 * its first claim
	 */
	default boolean readsAfterClaim() {
		return false;
	}

	/**
	 * Return whether only the end of a transaction can undo a claim that was its first
	 * statement. Otherwise, the transaction claims again before it commits.
	 * @return {@code false} if the database may undo the claim, and let the transaction
	 * continue
	 */
	default boolean keepsFirstClaim() {
		return false;
	}

	/**
	 * Return whether the health check may claim from the calling thread. It claims a
	 * resource that no application uses.
	 * @return {@code false} by default, because a guard may know only the application's
	 * resources
	 */
	default boolean supportsProbe() {
		return false;
	}

	/**
	 * Identify the transaction that a claim would join. It stays the same while a
	 * transaction on another resource runs inside it.
	 * @return an object that equals only those of the same transaction; by default, no
	 * other
	 */
	default Object currentTransaction() {
		return new Object();
	}

	/**
	 * Claim as {@link #claim}, right after a rollback whose connection the thread still
	 * has.
	 * @param resource the name of the resource
	 * @param token the token of the caller's lease
	 */
	default void claimAfterRollback(String resource, FencingToken token) {
		claim(resource, token);
	}

	/**
	 * Remember a token in the current transaction, which commits under the claim of
	 * another, open transaction. That one may still roll back, and undo its claim. Must
	 * not wait for it.
	 * @param resource the name of the resource
	 * @param token the token of the caller's lease
	 * @throws StaleFencingTokenException if a newer token has been remembered in this way
	 */
	default void recordCommit(String resource, FencingToken token) {
	}

	/**
	 * Compare a token with those of {@link #recordCommit}, before the current transaction
	 * commits.
	 * @param resource the name of the resource
	 * @param token the token of the caller's lease
	 * @throws StaleFencingTokenException if one of them is newer
	 */
	default void checkCommits(String resource, FencingToken token) {
	}

	/**
	 * Commit what the callbacks of a completed transaction have written on its
	 * connection, if that would otherwise be committed later, without the lock.
	 * @param tokens the tokens that must be accepted, by the name of the resource
	 * @return whether anything may have been committed
	 * @throws RuntimeException if a token is not accepted; the writes are rolled back
	 */
	default boolean commitTrailingWrites(SortedMap<String, FencingToken> tokens) {
		return false;
	}

}
