package org.lockspring.fencing.internal;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;

import org.springframework.util.function.ThrowingSupplier;

/**
 * The forms in which a table stores the
 * {@linkplain org.lockspring.fencing.FencingToken#owner() owner} of a lock: its text, or
 * a digest if the column cannot hold the text. Both forms identify the same acquisition.
 * A guard of your own can use them for a narrow column.
 *
 * @since 0.1.0
 */
public final class StoredOwner {

	private static final int MAX_LENGTH = 255;

	private StoredOwner() {
	}

	/**
	 * Return the form to store in a column.
	 * @param owner the owner
	 * @param width the width of the column in characters, at least 64
	 * @return the owner if it fits, consists of up to 255 printable ASCII characters and
	 * has no trailing space; otherwise its {@link #digest}
	 */
	public static String fit(String owner, int width) {
		return (owner.length() <= Math.min(width, MAX_LENGTH) && isPlain(owner)) ? owner : digest(owner);
	}

	private static boolean isPlain(String owner) {
		for (int i = 0; i < owner.length(); i++) {
			if (owner.charAt(i) < ' ' || owner.charAt(i) > '~') {
				return false;
			}
		}
		// Some databases ignore trailing spaces
		return !owner.endsWith(" ");
	}

	/**
	 * Return the SHA-256 digest of a text in UTF-16BE.
	 * @param text any text
	 * @return 64 hexadecimal digits
	 */
	public static String digest(String text) {
		MessageDigest sha256 = ThrowingSupplier.of(() -> MessageDigest.getInstance("SHA-256")).get();
		// An encoder would replace lone surrogates
		ByteBuffer bytes = ByteBuffer.allocate(2 * text.length());
		bytes.asCharBuffer().put(text);
		return HexFormat.of().formatHex(sha256.digest(bytes.array()));
	}

	/**
	 * Return whether a stored value is either form of an owner.
	 * @param stored the stored value
	 * @param owner the owner
	 * @return whether both identify the same acquisition
	 */
	public static boolean matches(String stored, String owner) {
		return stored.equals(owner) || stored.equals(digest(owner));
	}

}
