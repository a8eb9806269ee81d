package org.lockspring;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Decides whether the text of a value can be a key: equal values need the same text, in
 * every call and in every process. Otherwise, each caller would have a lock of its own.
 */
final class StableText {

	private static final String NAME = "[\\p{javaJavaIdentifierPart}./]++";

	/**
	 * The text that {@link Object#toString()} returns, {@code com.acme.Order@1b2c3d} or
	 * {@code [B@1b2c3d}. An {@code @} before the name of a domain is an address.
	 */
	private static final Pattern IDENTITY = Pattern.compile("(\\[++(?:[BCDFIJSZ]|L" + NAME
			+ ";)|(?<![\\p{javaJavaIdentifierPart}./])" + NAME + ")@[0-9a-f]++(?![\\w-]|\\.\\w)");

	/**
	 * Unlike other dates, these stand for a local date or time, and not for an instant.
	 */
	private static final Set<String> LOCAL_DATES = Set.of("java.sql.Date", "java.sql.Time");

	private StableText() {
	}

	/** Return the text of a value, as {@link LockRequest#keyOf}. */
	static String of(@Nullable Object value, String subject) {
		if (value == null) {
			throw new LockKeyException(
					subject + " is null. Pass a value, or give an optional part a default, as in (#region ?: '')");
		}
		if (value instanceof String || value instanceof Long || value instanceof Integer || value instanceof UUID) {
			return value.toString(); // most keys are one of these
		}
		if (value instanceof Enum<?> constant) {
			return constant.name();
		}
		String text = value.toString();
		if (text == null) {
			throw new LockKeyException(
					subject + " returns null from toString(): its type is " + value.getClass().getTypeName());
		}
		String unstable = findUnstable(value, text);
		if (unstable != null) {
			throw new LockKeyException(subject + " has no stable text form, because that of " + unstable
					+ " differs between calls or processes. Use an id, or another value whose text is always the same");
		}
		return text;
	}

	/**
	 * Return the type whose text is not stable: that of the value, or of a part of it.
	 */
	private static @Nullable String findUnstable(@Nullable Object value, String text) {
		if (value == null || value instanceof String || LOCAL_DATES.contains(value.getClass().getName())) {
			return null;
		}
		Class<?> type = value.getClass();
		// What Object.toString() returns. A native image cannot look for the method
		boolean inherited = text.equals(type.getName() + "@" + Integer.toHexString(value.hashCode()));
		if (inherited || hasNoOrder(value) || value instanceof Date || value instanceof Calendar) {
			return type.getTypeName();
		}
		String identity = findIdentity(text, type.getClassLoader());
		return (identity != null) ? identity
				: shownParts(value, text).stream()
					.map((part) -> findUnstable(part, String.valueOf(part)))
					.filter(Objects::nonNull)
					.findFirst()
					.orElse(null);
	}

	private static boolean hasNoOrder(Object value) {
		return (value instanceof Collection<?> && !(value instanceof List<?>) && !(value instanceof SortedSet<?>))
				|| (value instanceof Map<?, ?> && !(value instanceof SortedMap<?, ?>));
	}

	private static @Nullable String findIdentity(String text, @Nullable ClassLoader classLoader) {
		Matcher matcher = IDENTITY.matcher(text);
		while (text.contains("@") && matcher.find()) {
			String name = matcher.group(1);
			String type = name.split("\\$\\$", 2)[0]; // a generated class adds a suffix
			if (name.startsWith("[") || (name.contains(".") && ClassUtils.isPresent(type, classLoader))) {
				return name;
			}
		}
		return null;
	}

	/**
	 * Return the values whose text is part of the text. Records, data classes of Kotlin
	 * and generated methods write a field as {@code name=value}.
	 */
	private static Collection<?> shownParts(Object value, String text) {
		if (value instanceof Collection<?> elements) {
			return elements;
		}
		if (value instanceof Map<?, ?> map) {
			return map.entrySet();
		}
		if (value instanceof Map.Entry<?, ?> entry) {
			return Arrays.asList(entry.getKey(), entry.getValue());
		}
		if (value instanceof Optional<?> optional) {
			return optional.stream().toList();
		}
		List<Object> shown = new ArrayList<>();
		ReflectionUtils.doWithFields(value.getClass(), (field) -> {
			Object part = field.get(value);
			if (part != null && text.contains(field.getName() + "=" + part)) {
				shown.add(part);
			}
		}, (field) -> !Modifier.isStatic(field.getModifiers()) && text.contains(field.getName() + "=")
				&& field.trySetAccessible());
		return shown;
	}

}
