package org.lockspring.internal;

/** The call of a method that advice may end before the method has started. */
public interface DeniableWork {

	/** Return whether work that has ended was such a call. It must leave no trace. */
	static boolean isDenied(Object work) {
		return work instanceof DeniableWork deniable && !deniable.hasStarted();
	}

	/** Return whether the method has started, or may have. */
	boolean hasStarted();

}
