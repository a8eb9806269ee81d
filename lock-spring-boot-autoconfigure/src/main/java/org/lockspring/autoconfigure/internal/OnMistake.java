package org.lockspring.autoconfigure.internal;

/**
 * The reaction to an error: a definition or a property that is valid, but does not
 * protect what its author expects.
 *
 * @since 0.1.0
 */
public enum OnMistake {

	/**
	 * The library logs one WARN, and lists the mistake with the assumptions.
	 */
	WARN,

	/**
	 * The application does not start. A mistake that only a call reveals fails that call.
	 */
	FAIL

}
