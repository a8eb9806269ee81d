package org.lockspring.backend.internal;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates the full name of a lock, {@code namespace:{key}}. Different keys and namespaces
 * always have different names, since special characters are escaped with {@code %} and
 * hexadecimal digits. The braces are a hash tag, so that Redis Cluster keeps all entries
 * of one lock in one slot. If the name is longer than 256 bytes, it contains the start of
 * the key, {@code %#}, and the SHA-256 of the whole key.
 *
 * @since 0.1.0
 */
public final class StoredNames {

	private static final int MAX_BYTES = 256;

	/** The rest is for the other parts of a name whose key is hashed. */
	private static final int MAX_NAMESPACE_BYTES = 100;

	private static final int KEPT_CHARS = 64;

	/** Encoders replace a surrogate that has no partner, so that keys would collide. */
	private static final Pattern SPECIAL = Pattern.compile("[%{}\\p{Cc}\\p{Cs}]");

	private static final Pattern ESCAPED = Pattern.compile("%(?:u([0-9A-F]{4})|([0-9A-F]{2}))");

	private final String prefix;

	/**
	 * Create the names of one namespace.
	 * @param namespace the namespace, which all instances of an application share
	 */
	public StoredNames(String namespace) {
		this(namespace, "");
	}

	private StoredNames(String namespace, String kind) {
		String escaped = escape(namespace).replace(":", "%3A");
		this.prefix = ((bytes(escaped) <= MAX_NAMESPACE_BYTES) ? escaped : "%#" + sha256(namespace)) + ":" + kind + "{";
	}

	/**
	 * Return names for locks that belong to transactions. The backend 'jdbc' has entries
	 * in the same table.
	 * @param namespace the namespace
	 * @return names that differ from those of all other locks
	 */
	public static StoredNames inTransactions(String namespace) {
		return new StoredNames(namespace, "transaction:");
	}

	/**
	 * Return names for locks that no application can ask for.
	 * @param namespace the namespace
	 * @return names that differ from those of all other locks
	 */
	public static StoredNames ofProbes(String namespace) {
		return new StoredNames(namespace, "probe:");
	}

	/**
	 * Return names for what a {@link RunStore} remembers about a whole job.
	 * @param namespace the namespace
	 * @return names that differ from those of all locks
	 */
	public static StoredNames ofJobs(String namespace) {
		return new StoredNames(namespace, "job:");
	}

	/**
	 * Return names for the entries in which cron jobs keep their latest tick.
	 * @param namespace the namespace
	 * @return names that differ from those of all locks
	 */
	public static StoredNames ofTicks(String namespace) {
		return new StoredNames(namespace, "tick:");
	}

	/**
	 * Return the beginning of names for what a store keeps beside a lock's entry.
	 * @param name the name of the lock
	 * @param kind a word of up to 10 letters
	 * @return at most 180 bytes, with which no other name begins
	 */
	public static String beside(String name, String kind) {
		return name.substring(0, name.indexOf(':') + 1) + kind + ":{" + sha256(name) + "}:";
	}

	/**
	 * Return the namespace of a name.
	 * @param name a name of any namespace
	 * @return the namespace; its hash if it was too long for the name
	 */
	public static String namespace(String name) {
		return unescape(name.substring(0, name.indexOf(':')));
	}

	/**
	 * Return the name of a lock.
	 * @param key the key of the lock
	 * @return a name of 256 bytes at most
	 */
	public String of(String key) {
		String name = this.prefix + escape(key) + "}";
		if (bytes(name) <= MAX_BYTES) {
			return name;
		}
		String start = escape(key.substring(0, Math.min(key.length(), KEPT_CHARS)));
		String kept = start.chars().allMatch((c) -> c < 0x80) && start.length() <= KEPT_CHARS ? start : "";
		return this.prefix + kept + "%#" + sha256(key) + "}";
	}

	/**
	 * Return what all names begin with.
	 * @return the namespace and the opening brace
	 */
	public String prefix() {
		return this.prefix;
	}

	/**
	 * Return what the names of some keys begin with, unless they are hashed.
	 * @param start what the keys begin with
	 * @return the beginning of their names
	 */
	public String prefix(String start) {
		return this.prefix + escape(start);
	}

	/**
	 * Return the key of a lock.
	 * @param name the name of the lock
	 * @return the key; if it was too long for the name, its start and its hash
	 */
	public String key(String name) {
		return unescape(name.substring(this.prefix.length(), name.length() - 1));
	}

	private static String unescape(String part) {
		if (part.indexOf('%') < 0) {
			return part;
		}
		return ESCAPED.matcher(part).replaceAll((found) -> {
			String digits = (found.group(1) != null) ? found.group(1) : found.group(2);
			return Matcher.quoteReplacement(Character.toString(Integer.parseInt(digits, 16)));
		});
	}

	private static String escape(String part) {
		if (isPlain(part)) {
			return part;
		}
		return SPECIAL.matcher(part).replaceAll((found) -> {
			int c = found.group().charAt(0);
			return ((c < 0x100) ? "%%%02X" : "%%u%04X").formatted(c);
		});
	}

	/** Most keys are like this, and the pattern would cost more than the rest. */
	private static boolean isPlain(String part) {
		for (int i = 0; i < part.length(); i++) {
			char c = part.charAt(i);
			if (c < ' ' || c > 'z' || c == '%') {
				return false;
			}
		}
		return true;
	}

	private static int bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8).length;
	}

	/** Hash the escaped text, since UTF-8 would replace a lone surrogate. */
	private static String sha256(String text) {
		try {
			byte[] digest = MessageDigest.getInstance("SHA-256").digest(escape(text).getBytes(StandardCharsets.UTF_8));
			return HexFormat.of().formatHex(digest);
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException(ex);
		}
	}

}
