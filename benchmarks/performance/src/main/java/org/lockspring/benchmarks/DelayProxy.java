package org.lockspring.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy that delays the responses of a local server, and counts round trips.
 * <p>
 * One thread reads all connections, and another one delivers each response when it is
 * due. The tests' {@code FaultProxy} sleeps between two reads, so the delays of pipelined
 * responses would add up.
 */
final class DelayProxy implements AutoCloseable {

	private final InetSocketAddress server;

	private final long delay;

	private final Selector selector = Selector.open();

	private final ServerSocketChannel listener = ServerSocketChannel.open();

	private final ByteBuffer buffer = ByteBuffer.allocateDirect(65_536);

	/** The delay is constant, so responses are due in the order of their arrival. */
	private final BlockingQueue<Response> responses = new LinkedBlockingQueue<>();

	private final LongAdder roundTrips = new LongAdder();

	private final LongAdder delivered = new LongAdder();

	private final LongAdder totalDelay = new LongAdder();

	private final Thread reader = new Thread(this::read, "delay-proxy-reader");

	private final Thread deliverer = new Thread(this::deliver, "delay-proxy-deliverer");

	DelayProxy(int serverPort, Duration delay) throws IOException {
		this.server = new InetSocketAddress(InetAddress.getLoopbackAddress(), serverPort);
		this.delay = delay.toNanos();
		this.listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 512);
		this.listener.configureBlocking(false).register(this.selector, SelectionKey.OP_ACCEPT);
		this.reader.setDaemon(true);
		this.deliverer.setDaemon(true);
		this.reader.start();
		this.deliverer.start();
	}

	int port() {
		return this.listener.socket().getLocalPort();
	}

	/** Return how often a response has followed a request on its connection. */
	long roundTrips() {
		return this.roundTrips.sum();
	}

	/** Return the mean delay in ms, which includes that of the scheduler. */
	double meanDelay() {
		return this.totalDelay.sum() / 1e6 / Math.max(1, this.delivered.sum());
	}

	private void read() {
		try (this.selector) {
			while (!Thread.currentThread().isInterrupted()) {
				this.selector.select(this::handle);
			}
			this.selector.keys().stream().map(SelectionKey::attachment).forEach((attached) -> {
				if (attached instanceof Link link) {
					link.close();
				}
			});
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private void handle(SelectionKey key) {
		try {
			if (key.attachment() instanceof Link link) {
				forward(link, (SocketChannel) key.channel());
			}
			else {
				accept();
			}
		}
		catch (IOException ex) {
			if (key.attachment() instanceof Link link) {
				link.close();
			}
		}
	}

	private void accept() throws IOException {
		SocketChannel client = this.listener.accept();
		if (client != null) {
			Link link = new Link(client, SocketChannel.open(this.server));
			register(link.client, link);
			register(link.server, link);
		}
	}

	private void register(SocketChannel channel, Link link) throws IOException {
		channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
		channel.configureBlocking(false).register(this.selector, SelectionKey.OP_READ, link);
	}

	private void forward(Link link, SocketChannel source) throws IOException {
		if (source.read(this.buffer.clear()) < 0) {
			link.close();
			return;
		}
		this.buffer.flip();
		if (source.equals(link.client)) {
			link.requested = true;
			write(link.server, this.buffer);
			return;
		}
		this.roundTrips.add(link.requested ? 1 : 0);
		link.requested = false;
		ByteBuffer copy = ByteBuffer.allocate(this.buffer.remaining()).put(this.buffer).flip();
		this.responses.add(new Response(link, copy, System.nanoTime()));
	}

	private void deliver() {
		try {
			while (true) {
				deliver(this.responses.take());
			}
		}
		catch (InterruptedException ex) {
			// The proxy is closed
		}
	}

	private void deliver(Response response) {
		long waited = System.nanoTime() - response.arrival();
		while (waited < this.delay) {
			LockSupport.parkNanos(this.delay - waited);
			waited = System.nanoTime() - response.arrival();
		}
		this.totalDelay.add(waited);
		this.delivered.increment();
		try {
			write(response.link().client, response.bytes());
		}
		catch (IOException ex) {
			response.link().close();
		}
	}

	/** The messages of a job are far smaller than a socket's buffer. */
	private static void write(SocketChannel channel, ByteBuffer bytes) throws IOException {
		while (bytes.hasRemaining()) {
			channel.write(bytes);
		}
	}

	@Override
	public void close() throws IOException {
		this.reader.interrupt();
		this.deliverer.interrupt();
		this.listener.close();
	}

	/** A client's connection, and the one to the server that belongs to it. */
	private static final class Link {

		final SocketChannel client;

		final SocketChannel server;

		/** Whether the client has sent last. Only the reader uses it. */
		boolean requested;

		Link(SocketChannel client, SocketChannel server) {
			this.client = client;
			this.server = server;
		}

		void close() {
			try (this.client) {
				this.server.close();
			}
			catch (IOException ex) {
				// The connection is already broken
			}
		}

	}

	private record Response(Link link, ByteBuffer bytes, long arrival) {

	}

}
