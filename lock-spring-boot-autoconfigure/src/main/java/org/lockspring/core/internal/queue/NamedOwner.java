package org.lockspring.core.internal.queue;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;
import org.lockspring.LockRequest;

/**
 * The owner of a named lock's entry: {@code named 'alice'}, or {@code named base64 '...'}
 * if the name is not plain ASCII. The closing quote keeps a store from taking the end of
 * a name for a token.
 */
public final class NamedOwner {

	/** In Base64, this fills the 255 characters of an owner. */
	private static final int MAX_BYTES = 180;

	private static final Pattern PLAIN = Pattern.compile("[ -&(-~]+");

	private static final Pattern OWNER = Pattern
		.compile("named (?:'([^']+)'|base64 '((?:[\\w-]{4})*(?:[\\w-]{2,3})?)')");

	private NamedOwner() {
	}

	/**
	 * Return the owner for a name.
	 * @throws LockKeyException if the name cannot be stored
	 */
	public static String of(String name, String key) {
		byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
		if (name.isBlank() || bytes.length > MAX_BYTES || !StandardCharsets.UTF_8.newEncoder().canEncode(name)) {
			throw new LockKeyException(
					("The name for lock %s is blank, is not valid Unicode, or has more than %d bytes "
							+ "in UTF-8. Pass a short name that identifies the holder, such as a user's id")
						.formatted(LockRequest.describe(key), MAX_BYTES));
		}
		return PLAIN.matcher(name).matches() ? "named '" + name + "'"
				: "named base64 '" + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes) + "'";
	}

	/** Return the name in an owner; {@code null} for any other owner. */
	static @Nullable String name(String owner) {
		Matcher matcher = OWNER.matcher(owner);
		if (!matcher.matches()) {
			return null;
		}
		return (matcher.group(1) != null) ? matcher.group(1)
				: new String(Base64.getUrlDecoder().decode(matcher.group(2)), StandardCharsets.UTF_8);
	}

}
