package org.lockspring.core.internal.hook;

import java.util.ArrayList;
import java.util.List;

/** Names the permits of a request. Each of them is a lock in the store. */
public final class Permits {

	private Permits() {
	}

	public static List<String> keys(String key, int permits) {
		List<String> keys = new ArrayList<>(permits);
		keys.add(key);
		for (int i = 2; i <= permits; i++) {
			keys.add(key + "#" + i);
		}
		return keys;
	}

}
