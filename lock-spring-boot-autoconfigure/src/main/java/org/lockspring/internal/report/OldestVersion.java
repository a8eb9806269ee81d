package org.lockspring.internal.report;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The oldest version of each server that the tests run on. An older one may work, so it
 * is reported and not refused. {@code docs/reference/stores.md} has the same numbers.
 */
public enum OldestVersion {

	REDIS("Redis", 6, 2), POSTGRESQL("PostgreSQL", 12, 0), MYSQL("MySQL", 8, 0), MARIADB("MariaDB", 10, 11),
	H2("H2", 2, 1), MONGODB("MongoDB", 5, 0);

	/** MariaDB tells the drivers of MySQL that it is 5.5.5. */
	private static final Pattern NUMBER = Pattern.compile("(?:5\\.5\\.5-(?=\\d))?(\\d{1,9})\\.(\\d{1,9})");

	private final String product;

	private final int major;

	private final int minor;

	OldestVersion(String product, int major, int minor) {
		this.product = product;
		this.major = major;
		this.minor = minor;
	}

	/** Report a server whose version begins with a smaller number. */
	public void check(String version, Reporter reporter) {
		Matcher number = NUMBER.matcher(version);
		if (number.lookingAt()
				&& Arrays.compare(new int[] { Integer.parseInt(number.group(1)), Integer.parseInt(number.group(2)) },
						new int[] { this.major, this.minor }) < 0) {
			reporter.warn(Risk.OLD_SERVER, "%s %s.%s".formatted(this.product, number.group(1), number.group(2)),
					"the library is tested on %s and later. An older server may refuse its requests, and the guarantees are not confirmed there"
						.formatted(this),
					"Upgrade the server");
		}
	}

	@Override
	public String toString() {
		return this.product + " " + this.major + ((this == POSTGRESQL) ? "" : "." + this.minor);
	}

}
