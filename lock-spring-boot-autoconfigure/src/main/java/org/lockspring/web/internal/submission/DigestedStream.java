package org.lockspring.web.internal.submission;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;

import org.springframework.util.StreamUtils;

/** The body of a servlet request, which can be read ahead of its consumer. */
final class DigestedStream extends ServletInputStream {

	private final ServletInputStream source;

	private final BodyDigest digest;

	private ByteBuffer ahead = ByteBuffer.allocate(0);

	DigestedStream(ServletInputStream source, BodyDigest digest) {
		this.source = source;
		this.digest = digest;
	}

	@SuppressWarnings("ReferenceEquality") // a stream has no other identity
	boolean reads(ServletInputStream stream) {
		return this.source == stream;
	}

	boolean isAhead() {
		return this.ahead.hasRemaining();
	}

	/** Read the rest, up to a limit, and return it. The consumer still gets it. */
	byte[] readAhead() throws IOException {
		ByteArrayOutputStream rest = new ByteArrayOutputStream();
		byte[] buffer = new byte[StreamUtils.BUFFER_SIZE];
		try {
			while (this.digest.isRunning() && rest.size() <= BodyDigest.MAX_READ_AHEAD) {
				rest.write(buffer, 0, Math.max(0, readSource(buffer, 0, buffer.length)));
			}
		}
		finally {
			this.ahead = ByteBuffer.wrap(rest.toByteArray());
		}
		return this.ahead.array();
	}

	@Override
	public int read() throws IOException {
		byte[] one = new byte[1];
		return (read(one, 0, 1) > 0) ? Byte.toUnsignedInt(one[0]) : -1;
	}

	@Override
	public int read(byte[] target, int offset, int length) throws IOException {
		if (!isAhead()) {
			return readSource(target, offset, length);
		}
		int count = Math.min(length, this.ahead.remaining());
		this.ahead.get(target, offset, count);
		return count;
	}

	private int readSource(byte[] target, int offset, int length) throws IOException {
		int count = this.source.read(target, offset, length);
		if (count < 0) {
			this.digest.end();
		}
		else {
			this.digest.update(ByteBuffer.wrap(target, offset, count));
		}
		return count;
	}

	@Override
	public int available() throws IOException {
		return isAhead() ? this.ahead.remaining() : this.source.available();
	}

	@Override
	public boolean isFinished() {
		return !isAhead() && this.source.isFinished();
	}

	@Override
	public boolean isReady() {
		return isAhead() || this.source.isReady();
	}

	@Override
	public void setReadListener(ReadListener listener) {
		// The container has no event for what it has delivered already
		try {
			if (isAhead()) {
				listener.onDataAvailable();
			}
		}
		catch (IOException ex) {
			listener.onError(ex);
			return;
		}
		this.source.setReadListener(listener);
	}

	@Override
	public void close() throws IOException {
		this.digest.end();
		this.source.close();
	}

}
