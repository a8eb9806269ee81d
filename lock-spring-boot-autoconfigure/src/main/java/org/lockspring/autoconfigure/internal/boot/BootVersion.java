package org.lockspring.autoconfigure.internal.boot;

import org.springframework.boot.SpringBootVersion;

/**
 * A version of Spring Boot.
 *
 * @param name such as {@code 3.5.16} or {@code 4.2.0-M1}
 */
public record BootVersion(String name) {

	public static BootVersion current() {
		return new BootVersion(SpringBootVersion.getVersion());
	}

	public boolean isAtLeast(int major, int minor) {
		String[] numbers = this.name.split("\\D", 3);
		int actual = Integer.parseInt(numbers[0]);
		return (actual != major) ? actual > major : Integer.parseInt(numbers[1]) >= minor;
	}

}
