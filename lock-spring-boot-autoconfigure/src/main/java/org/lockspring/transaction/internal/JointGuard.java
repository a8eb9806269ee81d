package org.lockspring.transaction.internal;

import java.util.List;

import org.lockspring.fencing.FencingToken;

/**
 * The requests of a guard for several leases at once, in the thread's transaction. Each
 * is only an attempt: after any other answer than a success for all members, the caller
 * sends the single requests, which find the reason. The members have different resources,
 * whose rows are locked in the order of the list.
 */
public interface JointGuard {

	/**
	 * As {@link TransactionGuard#openClaim}.
	 * @return the claim of each member; empty unless all were accepted
	 */
	List<OpenClaim> openClaims(List<Member> members, boolean hasRead);

	/** Claim again, and return whether all members were accepted. */
	boolean repeat(List<Member> members);

	/** Return whether a newer holder of any resource has recorded a commit. */
	boolean hasNewerCommits(List<Member> members);

	/** The token of one lease. */
	record Member(String resource, FencingToken token, Claimant claimant) {

	}

}
