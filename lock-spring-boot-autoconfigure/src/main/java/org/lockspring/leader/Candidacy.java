package org.lockspring.leader;

/**
 * When an instance takes part in an election.
 *
 * @since 0.1.0
 */
public enum Candidacy {

	/** For as long as the election runs. */
	PERMANENT,

	/**
	 * Only during a call, which runs unless another instance leads, and for a few seconds
	 * after it. The instance has no regular work, so it must not keep the leadership from
	 * those that have.
	 */
	DURING_CALLS,

	/** Never: every call is skipped. */
	NONE

}
