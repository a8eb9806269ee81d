package org.lockspring.messaging.internal;

/** What a container does with the messages of a listener that has thrown an exception. */
public enum Verdict {

	/** The messages are duplicates of committed work. */
	ACKNOWLEDGE,

	/** Deliver them again, after {@link ListenerGuard#pause a pause}. */
	REPEAT,

	/** The outcome is that of one message in a batch, so deliver them one by one. */
	SPLIT,

	/** Take the application's ordinary path for failures. */
	FAIL

}
