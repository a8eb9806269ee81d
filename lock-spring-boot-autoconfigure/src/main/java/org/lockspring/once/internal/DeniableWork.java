package org.lockspring.once.internal;

/** The call of a method that advice may end before the method has started. */
public interface DeniableWork {

	/** Return whether work that has ended must leave no record of its run. */
	static boolean isDenied(Object work) {
		return work instanceof DeniableWork deniable && (!deniable.hasStarted() || deniable.isWithdrawn());
	}

	/** Return whether the method has started, or may have. */
	boolean hasStarted();

	/** Return whether the method itself has said that its work is not done. */
	default boolean isWithdrawn() {
		return false;
	}

}
