package org.lockspring.annotation.internal.method;

import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.lockspring.LockRequest;

/** Finds the annotations that can have the same key. */
public final class KeyShapes {

	private static final Pattern INNERMOST_VALUE = Pattern.compile("\\{[^{}]*}");

	/** Stands for a computed part of a key. */
	private static final String VALUE = "\0";

	/** Such a key is written the same, but differs for each method. */
	private static final Pattern OF_THE_METHOD = Pattern
		.compile("\\{(root\\.)?(method|methodName|target|targetClass)\\b");

	private KeyShapes() {
	}

	/** Return the keys of an annotation without the names of their parameters. */
	public static Stream<String> of(LockRequest request) {
		String shape = request.name();
		if (shape.equals(request.key())) {
			return Stream.of(shape);
		}
		if (OF_THE_METHOD.matcher(shape).find()) {
			return Stream.empty();
		}
		while (INNERMOST_VALUE.matcher(shape).find()) {
			shape = INNERMOST_VALUE.matcher(shape).replaceAll(VALUE);
		}
		// Without a constant part, only the names tell a job from an account
		return Pattern.compile(", ")
			.splitAsStream(shape)
			.map((key) -> key.chars().anyMatch(Character::isLetterOrDigit) ? key : request.name());
	}

}
