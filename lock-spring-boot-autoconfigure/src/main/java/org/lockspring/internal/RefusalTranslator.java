package org.lockspring.internal;

/** In the context of a chain that serves a request: prepares a refusal for the user. */
public interface RefusalTranslator {

	/** Leaves a refusal as it is. */
	RefusalTranslator NONE = (busy) -> busy;

	/** Return the exception to signal instead, which may be the same. */
	RuntimeException translate(RuntimeException busy);

}
