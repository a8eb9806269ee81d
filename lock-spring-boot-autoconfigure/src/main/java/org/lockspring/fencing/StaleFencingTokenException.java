package org.lockspring.fencing;

/**
 * Thrown when a guard refuses a fencing token. Usually, the guard has accepted a newer
 * token: the caller's lease has ended, and another caller has acquired the lock. A guard
 * also refuses a token that equals that of another acquisition, and a
 * {@linkplain FencingTokenRegressionException token of a store that has lost its
 * counter}. The refused write or transaction has changed nothing.
 * <p>
 * This class does not extend {@link org.lockspring.LockException}, so a handler for that
 * type does not catch it.
 *
 * @since 0.1.0
 */
public class StaleFencingTokenException extends RuntimeException {

	private final String resource;

	private final FencingToken presented;

	private final FencingToken newest;

	/**
	 * Create an exception.
	 * @param resource the name of the resource
	 * @param presented the token that was refused
	 * @param newest the newest token that the guard has accepted
	 * @param reason why it was refused, a clause that completes the message
	 */
	public StaleFencingTokenException(String resource, FencingToken presented, FencingToken newest, String reason) {
		super("'%s' refused fencing token %s, its newest is %s: %s".formatted(resource, presented, newest, reason));
		this.resource = resource;
		this.presented = presented;
		this.newest = newest;
	}

	/**
	 * Return the name of the resource.
	 * @return the name that the caller claimed. For a lock, this is not the key but the
	 * full name, which includes the namespace
	 */
	public String getResource() {
		return this.resource;
	}

	/**
	 * Return the token that was refused.
	 * @return the caller's token
	 */
	public FencingToken getPresented() {
		return this.presented;
	}

	/**
	 * Return the newest token that the guard has accepted.
	 * @return a token of another acquisition
	 */
	public FencingToken getNewest() {
		return this.newest;
	}

}
