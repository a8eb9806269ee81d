package org.lockspring.fencing.internal;

/**
 * Names the resource under which the guards of a database
 * {@linkplain org.lockspring.fencing.FencingGuard#recordCommit record the commit} of an
 * inner transaction.
 *
 * @since 0.1.0
 */
public final class InnerCommits {

	private InnerCommits() {
	}

	/**
	 * Return the name for a resource.
	 * @param resource the name of the claimed resource
	 * @return a name of fixed length, which no lock has
	 */
	public static String of(String resource) {
		return "#inner:" + StoredOwner.digest(resource);
	}

}
