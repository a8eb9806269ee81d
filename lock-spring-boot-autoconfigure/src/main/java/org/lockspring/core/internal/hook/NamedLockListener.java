package org.lockspring.core.internal.hook;

/** A lease participant that also takes part in named locks. */
public interface NamedLockListener {

	/** Called before a name acquires or extends a lock. An exception prevents that. */
	default void holding(String key, String name) {
	}

	/** Return whether this listener runs a release later. */
	default boolean defers(String key, String name, Runnable release) {
		return false;
	}

}
