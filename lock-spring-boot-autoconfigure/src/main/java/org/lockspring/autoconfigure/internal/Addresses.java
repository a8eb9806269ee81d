package org.lockspring.autoconfigure.internal;

import java.util.List;
import java.util.regex.Pattern;

import org.lockspring.InvalidLockDefinitionException;

import org.springframework.util.StringUtils;

/** Reads lists of servers and hosts as people type them. */
public final class Addresses {

	/** A comma inside an element stays, because it may belong to a password. */
	private static final Pattern PADDING = Pattern.compile("^[\\s,]+|[\\s,]+$", Pattern.UNICODE_CHARACTER_CLASS);

	private Addresses() {
	}

	/**
	 * Return the elements that are not empty, without the blanks and commas around them.
	 */
	static List<String> of(List<String> elements) {
		return elements.stream().map(Addresses::strip).filter(StringUtils::hasLength).toList();
	}

	/** As {@link #of}, for ZooKeeper's servers, which a path may follow. */
	static String ofConnectString(String text) {
		int path = text.contains("/") ? text.indexOf('/') : text.length();
		List<String> servers = of(List.of(StringUtils.commaDelimitedListToStringArray(text.substring(0, path))));
		return String.join(",", servers) + strip(text.substring(path));
	}

	/** Return the exception for a list that is set, but empty. */
	public static InvalidLockDefinitionException missing(String property, String example) {
		return new InvalidLockDefinitionException(property, "it is set, but names no server",
				"List the servers, for example " + example + ", or remove the property");
	}

	private static String strip(String text) {
		return PADDING.matcher(text).replaceAll("");
	}

}
