package org.lockspring.transaction.internal;

/**
 * An {@link OpenClaim} in the form that the public interface of a guard returns. A guard
 * of the application that delegates to one of the library passes it on, so its borrowers
 * still leave the owner's connection alone.
 */
public record ClaimRepetition(OpenClaim claim) implements Runnable {

	@Override
	public void run() {
		this.claim.repeat();
	}

}
