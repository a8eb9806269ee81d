package org.lockspring.internal;

/**
 * Prepares a refusal for the end user. A chain that serves a request has one in its
 * context.
 */
public interface RefusalTranslator {

	/** Leaves a refusal as it is. */
	RefusalTranslator NONE = (busy) -> busy;

	/** Return the exception to signal instead, which may be the same. */
	RuntimeException translate(RuntimeException busy);

}
