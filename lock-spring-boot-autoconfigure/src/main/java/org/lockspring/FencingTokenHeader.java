package org.lockspring;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.lockspring.fencing.FencingToken;
import org.springframework.util.StringUtils;

/**
 * The header in which an HTTP request or a message carries the fencing tokens of its
 * sender's locks: <pre>
 * Fencing-Token: "order:42";token="1797504636051794";owner="shop@host-3 (pid 17) ..."</pre>
 * <p>
 * The value is a list in the format of
 * <a href="https://www.rfc-editor.org/rfc/rfc9651">RFC 9651</a>, with one element for
 * each lock, so a proxy may combine several headers into one. The token is a string,
 * because an integer of that format has at most 15 digits.
 *
 * @since 0.1.0
 */
public final class FencingTokenHeader {

	/**
	 * The name of the header.
	 */
	public static final String NAME = "Fencing-Token";

	private FencingTokenHeader() {
	}

	/**
	 * Return the header for the locks that are bound to the current thread.
	 * @return the value of the header
	 * @throws IllegalStateException if this thread holds no lock with a fencing token
	 * @throws LockLostException if one of the locks was lost
	 */
	public static String current() {
		String value = of(CurrentLock.leases());
		if (value.isEmpty()) {
			throw new IllegalStateException("Thread '" + Thread.currentThread().getName()
					+ "' holds no lock with a fencing token. Acquire the lock with mode = CORRECTNESS, and pass its "
					+ "lease to other threads with CurrentLock.with(lease, ...)");
		}
		return value;
	}

	/**
	 * Return the header for some leases. It does not contain leases without a token.
	 * @param leases the leases
	 * @return the value of the header; empty if no lease has a token
	 * @throws LockLostException if a lease with a token was lost
	 * @throws IllegalStateException if two locks have the same key, but different tokens:
	 * a recipient could not tell which one to compare
	 */
	public static String of(List<? extends LockLease> leases) {
		Map<String, FencingToken> tokens = new LinkedHashMap<>();
		for (LockLease lease : leases) {
			FencingToken token = (lease.mode() == LockMode.CORRECTNESS) ? lease.fencingToken() : null;
			if (token == null) {
				continue;
			}
			if (!lease.isValid()) {
				throw new LockLostException(
						"Lock " + LockRequest.describe(lease.key()) + " was lost, so its fencing token is not sent");
			}
			FencingToken other = tokens.putIfAbsent(lease.key(), token);
			if (other != null && !other.equals(token)) {
				throw new IllegalStateException(("Two locks have the key %s here: one of this application, and one "
						+ "of a caller that has sent its fencing token. A recipient could not tell which token to "
						+ "compare. Choose another key for one of them")
					.formatted(LockRequest.describe(lease.key())));
			}
		}
		return tokens.entrySet()
			.stream()
			.map((entry) -> "%s;token=%s;owner=%s".formatted(quote(entry.getKey()), quote(entry.getValue().toString()),
					quote(entry.getValue().owner())))
			.collect(Collectors.joining(", "));
	}

	/**
	 * Read a header.
	 * @param value the value of the header; several headers are joined by commas
	 * @return the tokens by the keys of their locks; none if the value is empty
	 * @throws IllegalArgumentException if the value is malformed, or contains different
	 * tokens for one key
	 */
	public static Map<String, FencingToken> parse(String value) {
		return new Reader(value.strip()).read();
	}

	private static String quote(String text) {
		if (text.chars().allMatch((c) -> c >= ' ' && c <= '~')) {
			return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
		}
		byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
		if (!new String(bytes, StandardCharsets.UTF_8).equals(text)) {
			throw new LockKeyException("Lock key " + LockRequest.describe(text)
					+ " contains half of a surrogate pair, which no header can carry");
		}
		StringBuilder encoded = new StringBuilder("%\"");
		for (byte b : bytes) {
			boolean plain = b >= ' ' && b <= '~' && b != '%' && b != '"';
			encoded.append(plain ? String.valueOf((char) b) : "%%%02x".formatted(b));
		}
		return encoded.append('"').toString();
	}

	/** Reads one value, from the left to the right. */
	private static final class Reader {

		private static final Pattern STRING = Pattern
			.compile("\"(?:[ !#-\\[\\]-~]|\\\\[\"\\\\])*+\"|%\"(?:[ !#$&-~]|%[0-9a-f]{2})*+\"");

		private static final Pattern PARAMETER = Pattern.compile("[a-z*][-_.*a-z0-9]*+");

		/** A string, or a value of a type that no parameter of ours has. */
		private static final Pattern VALUE = Pattern.compile(STRING + "|[-\\w*:?@.+/=!#$%&'^`|~]++");

		private static final Pattern TOKEN = Pattern.compile("\"[1-9][0-9]{0,18}\"");

		private static final Pattern SPACES = Pattern.compile("[ \t]*+");

		private static final Pattern COMMA = Pattern.compile(",");

		private final String text;

		private final Matcher matcher;

		private int position;

		Reader(String text) {
			this.text = text;
			this.matcher = SPACES.matcher(text);
		}

		Map<String, FencingToken> read() {
			Map<String, FencingToken> tokens = new LinkedHashMap<>();
			boolean more = !this.text.isEmpty();
			while (more) {
				String key = unquote(next(STRING));
				FencingToken token = readToken();
				FencingToken other = tokens.putIfAbsent(key, token);
				if (other != null && !other.equals(token)) {
					throw malformed("it contains two tokens for " + LockRequest.describe(key));
				}
				next(SPACES);
				more = this.position < this.text.length();
				if (more) {
					next(COMMA);
					next(SPACES);
				}
			}
			return tokens;
		}

		private FencingToken readToken() {
			String token = "";
			String owner = "\"\"";
			while (this.text.startsWith(";", this.position)) {
				this.position++;
				next(SPACES);
				String name = next(PARAMETER);
				String value = "";
				if (this.text.startsWith("=", this.position)) {
					this.position++;
					value = next(VALUE);
				}
				token = name.equals("token") ? value : token;
				owner = name.equals("owner") ? value : owner;
			}
			if (!TOKEN.matcher(token).matches() || !STRING.matcher(owner).matches()) {
				throw malformed("a token must be a string of digits, and an owner a string");
			}
			try {
				return new FencingToken(Long.parseLong(unquote(token)), unquote(owner));
			}
			catch (NumberFormatException ex) {
				throw malformed("a token is too large");
			}
		}

		private String next(Pattern pattern) {
			this.matcher.usePattern(pattern).region(this.position, this.text.length());
			if (!this.matcher.lookingAt()) {
				throw malformed("character " + (this.position + 1) + " is not expected");
			}
			this.position = this.matcher.end();
			return this.matcher.group();
		}

		private static String unquote(String quoted) {
			if (quoted.startsWith("%")) {
				return StringUtils.uriDecode(quoted.substring(2, quoted.length() - 1), StandardCharsets.UTF_8);
			}
			return quoted.substring(1, quoted.length() - 1).replaceAll("\\\\(.)", "$1");
		}

		private static IllegalArgumentException malformed(String problem) {
			return new IllegalArgumentException(
					"The header %s is malformed: %s. A valid example: \"order:42\";token=\"17\"".formatted(NAME,
							problem));
		}

	}

}
