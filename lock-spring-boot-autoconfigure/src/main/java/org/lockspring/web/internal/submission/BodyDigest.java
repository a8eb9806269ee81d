package org.lockspring.web.internal.submission;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Set;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

/** Digests the body of a request while it is read. */
final class BodyDigest {

	/** How much of an unread body is kept in memory, for the handler to read later. */
	static final int MAX_READ_AHEAD = 1024 * 1024;

	/** A larger body is digested only for a guarded handler, and only as bytes. */
	static final int SMALL = 64 * 1024;

	private final BooleanSupplier guarded;

	private @Nullable MessageDigest running = ValueDigest.sha256();

	private @Nullable String result;

	private long size;

	/** Create a digest, given whether the request's handler may have a guard. */
	BodyDigest(BooleanSupplier guarded) {
		this.guarded = guarded;
	}

	/** HTTP/2 announces a body of unknown length with no header. */
	static boolean mayHaveBody(String method, long length) {
		return length > 0 || (length < 0 && !Set.of("GET", "HEAD", "CONNECT").contains(method));
	}

	synchronized void update(ByteBuffer bytes) {
		this.size += bytes.remaining();
		if (this.running != null && (this.size <= SMALL || this.guarded.getAsBoolean())) {
			this.running.update(bytes);
		}
		else {
			this.running = null;
		}
	}

	/** Note that nothing more can be read. */
	synchronized void end() {
		if (this.running != null) {
			this.result = HexFormat.of().formatHex(this.running.digest());
			this.running = null;
		}
	}

	/** Return whether more bytes would be digested. */
	synchronized boolean isRunning() {
		return this.running != null;
	}

	synchronized long size() {
		return this.size;
	}

	/** Return the digest; {@code null} unless it covers the whole body. */
	synchronized @Nullable String result() {
		return this.result;
	}

}
