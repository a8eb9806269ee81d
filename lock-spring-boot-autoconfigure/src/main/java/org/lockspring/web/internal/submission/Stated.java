package org.lockspring.web.internal.submission;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;
import org.lockspring.LockRequest;

import org.springframework.util.ObjectUtils;
import org.springframework.util.StringUtils;

/**
 * The value of the attribute {@code key} or {@code user} in one call.
 *
 * @param digest of the value
 * @param complete whether it replaces what the request tells. An empty one may be shared
 * by callers who have nothing else in common
 */
record Stated(String digest, boolean complete) {

	/**
	 * Describe a key. Objects are compared by their fields, because their text may leave
	 * some out.
	 * @throws LockKeyException if the value cannot be digested
	 */
	static Stated key(@Nullable Object value) {
		return new Stated(digest(value, ValueDigest::isOfTheJdk), !isEmpty(value));
	}

	/**
	 * Describe a user. An object's own text stands for it, because its fields may change
	 * with the first request.
	 * @throws LockKeyException if the value cannot be digested
	 */
	static Stated user(@Nullable Object value) {
		return new Stated(digest(value, (type) -> true), !hasEmptyPart(value));
	}

	private static String digest(@Nullable Object value, Predicate<Class<?>> byText) {
		return new ValueDigest((part) -> {
			if (part instanceof Collection<?> || part instanceof Map<?, ?> || part instanceof Optional<?>
					|| ObjectUtils.isArray(part) || !byText.test(part.getClass())) {
				return part;
			}
			try {
				return LockRequest.keyOf(part, "it");
			}
			catch (LockKeyException ex) {
				return part; // its text differs between processes
			}
		}, ValueDigest.LARGE).of(value);
	}

	private static boolean isEmpty(@Nullable Object value) {
		return ObjectUtils.isEmpty(value) || (value instanceof CharSequence text && !StringUtils.hasText(text));
	}

	private static boolean hasEmptyPart(@Nullable Object value) {
		return isEmpty(value)
				|| (value instanceof Collection<?> parts && parts.stream().anyMatch(Stated::hasEmptyPart));
	}

}
