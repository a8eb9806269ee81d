package org.lockspring.benchmarks;

import java.util.List;

import org.lockspring.testing.RedisServer;

/**
 * One run of the benchmarks.
 *
 * @param redis the server of all contestants
 * @param results what was measured
 * @param smoke whether only to see that everything works
 */
record Session(RedisServer redis, Results results, boolean smoke) {

	/**
	 * Return who is measured: those whose name {@code -Dbenchmarks.contestants} matches.
	 */
	List<Contestants> among(List<Contestants> all) {
		String names = System.getProperty("benchmarks.contestants", "");
		return all.stream()
			.filter((contestant) -> names.isEmpty() ? !this.smoke || contestant.isOurs()
					: contestant.name().matches(names))
			.toList();
	}

}
