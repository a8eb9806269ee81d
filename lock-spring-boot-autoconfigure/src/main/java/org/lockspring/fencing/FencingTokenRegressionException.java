package org.lockspring.fencing;

/**
 * Thrown when a guard has refused a token although its holder is the latest one: the
 * store of the locks has lost its counter, or the tokens come from another store than
 * before. Nothing was written.
 * <p>
 * A guard in a database recognizes the tokens of another store by the name of the store,
 * which it records with each token. The guard then refuses even a larger token, and the
 * message names the rows to delete.
 * <p>
 * A lost counter is recognized as follows. After the refusal, the store has confirmed
 * that the lock still belongs to the caller. An entry that has ended never returns, so no
 * later holder can have received the newer token: it was issued before. One case looks
 * the same. After a failover to a replica that lacks the newest entries, the store
 * confirms an older holder. It is therefore never safe to accept the refused token, but
 * always to acquire the lock again with a larger one.
 *
 * @since 0.1.0
 */
public class FencingTokenRegressionException extends StaleFencingTokenException {

	/**
	 * Create an exception.
	 * @param resource the name of the resource
	 * @param presented the token that was refused
	 * @param newest the newest token that the guard has accepted
	 * @param reason why it was refused, a clause that completes the message
	 */
	public FencingTokenRegressionException(String resource, FencingToken presented, FencingToken newest,
			String reason) {
		super(resource, presented, newest, reason);
	}

}
