package org.lockspring.core;

import java.util.ArrayList;
import java.util.List;

import org.lockspring.LockRequest;

/** Names the permits of a request. Each of them is a lock in the store. */
final class Permits {

	private Permits() {
	}

	static List<String> keys(LockRequest request) {
		List<String> keys = new ArrayList<>(request.permits());
		keys.add(request.key());
		for (int i = 2; i <= request.permits(); i++) {
			keys.add(request.key() + "#" + i);
		}
		return keys;
	}

}
