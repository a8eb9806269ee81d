package org.lockspring.assumption;

/**
 * What happens when an assumption behind the locks does not hold.
 *
 * @since 0.1.0
 */
public enum UnmetAssumptions {

	/**
	 * The library logs a WARN, and the health of the locks is degraded. That is not so if
	 * another assumption makes up for it.
	 */
	WARN,

	/**
	 * The same for every assumption, and an application with locks for CORRECTNESS does
	 * not start.
	 */
	FAIL,

	/**
	 * Only the list of the assumptions shows it.
	 */
	IGNORE

}
