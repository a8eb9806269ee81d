package org.lockspring.faults;

import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/**
 * What the command line says.
 *
 * @param duration how long all of it may take
 * @param length how long each run has faults; {@code null} to fill the duration
 * @param seed what the schedules are computed from
 * @param only runs whose names begin with one of these, separated by commas; empty for
 * all
 * @param directory where everything is written
 */
record Settings(Duration duration, @Nullable Duration length, long seed, String only, Path directory) {

	Settings {
		Assert.isTrue(length == null || length.toSeconds() > 0, "faults.length must be at least 1s, for example 8s");
	}

	/** Read the system properties {@code faults.*}. */
	static Settings read() {
		String seed = System.getProperty("faults.seed", "");
		String length = System.getProperty("faults.length", "");
		return new Settings(DurationStyle.detectAndParse(System.getProperty("faults.duration", "10m")),
				StringUtils.hasText(length) ? DurationStyle.detectAndParse(length) : null,
				StringUtils.hasText(seed) ? Long.parseLong(seed) : System.nanoTime() % 1_000_000,
				System.getProperty("faults.only", ""),
				Path.of(System.getProperty("faults.directory", "target/faults")));
	}

	String command() {
		return "mvn -Pfaults verify -Dfaults.duration=" + DurationStyle.SIMPLE.print(this.duration, ChronoUnit.SECONDS)
				+ ((this.length != null) ? " -Dfaults.length=" + DurationStyle.SIMPLE.print(this.length) : "")
				+ " -Dfaults.seed=" + this.seed + (this.only.isBlank() ? "" : " -Dfaults.only=" + this.only);
	}

}
