package org.lockspring.sample.lab;

import java.nio.charset.StandardCharsets;

import org.jspecify.annotations.Nullable;

/**
 * A visitor has entered a text that cannot be stored. The records of the requests throw
 * it, so such a request never reaches a lock.
 */
final class InvalidInputException extends RuntimeException {

	private InvalidInputException(String message) {
		super(message);
	}

	static void check(String field, @Nullable String text, int maxLength) {
		if (text == null || text.isBlank()) {
			throw new InvalidInputException(
					"The %s is blank. Enter between 1 and %d characters.".formatted(field, maxLength));
		}
		if (text.length() > maxLength) {
			throw new InvalidInputException(
					"The %s has %d characters. Shorten it to %d.".formatted(field, text.length(), maxLength));
		}
		// PostgreSQL cannot store NUL
		if (text.indexOf('\0') >= 0 || !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
			throw new InvalidInputException("The %s contains NUL or invalid Unicode. Remove it.".formatted(field));
		}
	}

}
