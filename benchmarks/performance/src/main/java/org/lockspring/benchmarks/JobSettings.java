package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;

/**
 * The system properties that select what a whole job measures, and for how long.
 *
 * @param contestants {@code benchmarks.contestants}, an expression for their names
 * @param scenarios {@code benchmarks.job.scenarios}, found in their names
 * @param cases {@code benchmarks.cases}, found in the titles of the {@link Features}
 * @param rounds {@code benchmarks.job.rounds}; none in a smoke run
 * @param time {@code benchmarks.job.seconds}, for one contestant, scenario and round
 * @param warmUp {@code benchmarks.job.warm-up}, in seconds for all contestants together
 * @param recording {@code benchmarks.job.jfr}, the file for a flight recording of the
 * rounds; empty for none
 */
record JobSettings(String contestants, List<JobScenario> scenarios, Pattern cases, int rounds, Duration time,
		Duration warmUp, String recording) {

	private static final String PREFIX = "benchmarks.";

	/** Return the properties of this JVM as arguments for {@link #of}. */
	static List<String> arguments() {
		return System.getProperties()
			.stringPropertyNames()
			.stream()
			.filter((name) -> name.startsWith(PREFIX) && !System.getProperty(name).isEmpty())
			.map((name) -> name.substring(PREFIX.length()) + "=" + System.getProperty(name))
			.toList();
	}

	static JobSettings of(List<String> arguments) {
		Properties properties = new Properties();
		arguments.stream().map((pair) -> pair.split("=", 2)).forEach((pair) -> properties.put(pair[0], pair[1]));
		Pattern scenarios = Pattern.compile(properties.getProperty("job.scenarios", ""));
		boolean smoke = Boolean.parseBoolean(properties.getProperty("smoke"));
		return new JobSettings(properties.getProperty("contestants", ".*"),
				Arrays.stream(JobScenario.values()).filter((each) -> scenarios.matcher(each.name()).find()).toList(),
				Pattern.compile(properties.getProperty("cases", "")),
				smoke ? 0 : Integer.parseInt(properties.getProperty("job.rounds", "6")),
				seconds(properties.getProperty("job.seconds", "0.5")),
				seconds(properties.getProperty("job.warm-up", "75")), properties.getProperty("job.jfr", ""));
	}

	/** Return who is measured. */
	List<JobContestant> among(List<JobContestant> all) {
		return all.stream().filter((each) -> each.name().matches(this.contestants)).toList();
	}

	private static Duration seconds(String text) {
		return Duration.ofMillis(Math.round(Double.parseDouble(text) * 1000));
	}

}
