package org.lockspring.internal.submission;

import java.util.Collection;
import java.util.List;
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
 * @param texts as storage format 4 has them; {@code null} if it refuses the value
 */
public record Stated(String digest, boolean complete, @Nullable List<String> texts) {

	/**
	 * Describe a key. Objects are compared by their fields, because their text may leave
	 * some out.
	 * @throws LockKeyException if the value cannot be digested
	 */
	public static Stated key(@Nullable Object value, @Nullable List<String> texts) {
		return new Stated(digest(value, ValueDigest::isOfTheJdk), !isEmpty(value), texts);
	}

	/**
	 * Describe a user. An object's own text stands for it, because its fields may change
	 * with the first request.
	 * @throws LockKeyException if the value cannot be digested
	 */
	public static Stated user(@Nullable Object value, @Nullable List<String> texts) {
		return new Stated(digest(value, (type) -> true), !hasEmptyPart(value), texts);
	}

	/** Return whether this is a list, whose order and repetitions format 4 drops. */
	boolean hasSeveralTexts() {
		return this.texts != null && this.texts.size() > 1;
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
