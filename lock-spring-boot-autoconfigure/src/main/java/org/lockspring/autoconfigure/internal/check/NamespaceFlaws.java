package org.lockspring.autoconfigure.internal.check;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.lockspring.LockRequest;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;

import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Describes a namespace that differs from what its author typed, or from that of an
 * instance which reads another kind of file. Correcting it silently would move the locks
 * and the records of {@code once}.
 */
final class NamespaceFlaws {

	private static final Pattern COMMENT = Pattern.compile("(?sU)\\s[#!].*");

	/**
	 * Blanks and quotes at either end, and characters that look like a space or nothing.
	 */
	private static final Pattern PADDING = Pattern
		.compile("(?U)^[\\s\"'`\\p{Pi}\\p{Pf}]+|[\\s\"'`\\p{Pi}\\p{Pf}]+$|[\\s\\p{Cc}\\p{Cf}&&[^ ]]");

	/** A value in YAML, which an anchor or a tag may precede. */
	private static final Pattern SCALAR = Pattern.compile("(?<!\\S)[^\\s&!][^\\s,}]*");

	/** A decoder puts this in place of bytes that it cannot read. */
	private static final String UNREADABLE = "\uFFFD";

	private static final String RENAMING = "Renaming needs all instances stopped, and forgets the finished runs of "
			+ "'once' methods";

	private NamespaceFlaws() {
	}

	static Report empty(String namespace) {
		return new Report(Risk.SUSPECT_VALUE, true, "lock.namespace",
				"it is empty, so the namespace is %s, unlike on an instance that has a value"
					.formatted(LockRequest.describe(namespace)),
				"Give it a value. %s. To keep the present name, write %s".formatted(RENAMING,
						line("lock.namespace", namespace)));
	}

	static Optional<Report> of(String property, String value, boolean error) {
		String decoded = decode(value).replace(UNREADABLE, "");
		String uncommented = COMMENT.matcher(decoded).replaceFirst("");
		String meant = PADDING.matcher(uncommented).replaceAll("");
		if (meant.equals(value)) {
			return Optional.empty();
		}
		String flaw = !decoded.equals(value) ? "garbled accents"
				: !uncommented.equals(value) ? "a comment" : "blanks or quotes";
		return Optional.of(new Report(Risk.SUSPECT_VALUE, error, property,
				"the namespace %s contains %s, so an instance that reads it as intended has other locks"
					.formatted(LockRequest.describe(value), flaw),
				"Write %s. %s. To keep the present name, write %s=%s".formatted(line(property, meant), RENAMING,
						Risk.SUSPECT_VALUE.property(), property)));
	}

	/** Describe a name that YAML has read as a number or a boolean, and so changed. */
	static Optional<Report> converted(ConfigurationProperty property, boolean error) {
		String name = property.getName().toString();
		String read = property.getValue().toString();
		return typed(property).filter((typed) -> !typed.equals(read))
			.map((typed) -> new Report(Risk.SUSPECT_VALUE, error, name,
					"YAML reads %s as %s, so an instance that reads it as intended has other locks".formatted(typed,
							read),
					"Write %s: \"%s\". %s. To keep the present name, write %1$s: \"%s\"".formatted(name, typed,
							RENAMING, read)));
	}

	/** Only the file still has the spelling of such a value. */
	private static Optional<String> typed(ConfigurationProperty property) {
		Origin origin = (property.getOrigin() instanceof PropertySourceOrigin source) ? source.getOrigin()
				: property.getOrigin();
		if (property.getValue() instanceof CharSequence || !(origin instanceof TextResourceOrigin file)
				|| file.getResource() == null || file.getLocation() == null) {
			return Optional.empty();
		}
		TextResourceOrigin.Location place = file.getLocation();
		return ThrowingSupplier
			.of(() -> Objects.requireNonNull(file.getResource()).getContentAsString(StandardCharsets.UTF_8))
			.get()
			.lines()
			.skip(place.getLine())
			.findFirst()
			.map((line) -> SCALAR.matcher(line).region(place.getColumn(), line.length()))
			.filter(Matcher::find)
			.map(Matcher::group);
	}

	/** Spring Boot reads a properties file as ISO 8859-1, but editors write UTF-8. */
	private static String decode(String value) {
		String decoded = new String(value.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
		return (value.chars().allMatch((each) -> each <= 0xFF) && !decoded.contains(UNREADABLE)) ? decoded : value;
	}

	/** Return a line of a properties file, which means the same in any encoding. */
	private static String line(String property, String value) {
		return value.chars()
			.mapToObj((each) -> (each > '~' || each == '\\') ? "\\u%04x".formatted(each) : Character.toString(each))
			.collect(Collectors.joining("", property + "=", ""));
	}

}
