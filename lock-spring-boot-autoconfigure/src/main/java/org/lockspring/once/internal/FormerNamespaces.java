package org.lockspring.once.internal;

import java.util.ArrayList;
import java.util.List;

import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredNames;

/**
 * Finds the runs that an application has left behind under another name.
 */
final class FormerNamespaces {

	/** Each costs a query at startup. */
	private static final int MAX_NAMESPACES = 100;

	private FormerNamespaces() {
	}

	/**
	 * Return the other namespaces that have runs of a job, if this one has none.
	 * @param job the name of the job
	 */
	static List<String> of(RunStore store, String namespace, String job) {
		if (hasRuns(store, namespace, job)) {
			return List.of();
		}
		List<String> former = new ArrayList<>();
		String name = store.firstName(" ");
		for (int i = 0; name != null && name.contains(":") && i < MAX_NAMESPACES; i++) {
			String other = StoredNames.namespace(name);
			if (hasRuns(store, other, job)) {
				former.add(other);
			}
			// The character after the colon, so this skips the rest of the namespace
			name = store.firstName(name.substring(0, name.indexOf(':')) + ";");
		}
		return former;
	}

	private static boolean hasRuns(RunStore store, String namespace, String job) {
		StoredNames names = new StoredNames(namespace);
		int variable = job.indexOf("{}");
		String start = (variable < 0) ? names.of(job) : names.prefix(job.substring(0, variable));
		String found = store.firstName(start);
		return found != null && found.startsWith(start);
	}

}
