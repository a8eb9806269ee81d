package org.lockspring.autoconfigure;

import org.springframework.boot.SpringBootVersion;

/**
 * A version of Spring Boot.
 *
 * @param name such as {@code 3.5.16} or {@code 4.2.0-M1}
 */
record BootVersion(String name) {

	static BootVersion current() {
		return new BootVersion(SpringBootVersion.getVersion());
	}

	boolean isAtLeast(int major, int minor) {
		String[] numbers = this.name.split("\\D", 3);
		int actual = Integer.parseInt(numbers[0]);
		return (actual != major) ? actual > major : Integer.parseInt(numbers[1]) >= minor;
	}

}
