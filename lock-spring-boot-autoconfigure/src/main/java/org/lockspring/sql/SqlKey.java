package org.lockspring.sql;

import java.util.HashMap;
import java.util.Map;

/**
 * A parameter for a key column, where no collation may take two different names for
 * equal.
 *
 * @param name the name of a lock or a resource
 * @since 0.1.0
 */
public record SqlKey(String name) {

	/**
	 * Return the parameters {@code :first} and {@code :end} for a range of keys.
	 * @param prefix what the keys begin with, not empty
	 * @return a new, modifiable map
	 */
	public static Map<String, Object> range(String prefix) {
		int last = prefix.length() - 1;
		String end = prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
		return new HashMap<>(Map.of("first", new SqlKey(prefix), "end", new SqlKey(end)));
	}

}
