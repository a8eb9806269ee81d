package org.lockspring.zookeeper;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.lockspring.internal.base.thread.LibraryTimer;
import org.lockspring.internal.base.thread.Timeouts;

import org.springframework.util.function.ThrowingSupplier;

/**
 * Lets a session continue on another connection. The client would do so by itself, but
 * only at the moment when the holders lose their locks.
 */
final class SilentConnection {

	private static final Log logger = LogFactory.getLog(SilentConnection.class);

	private SilentConnection() {
	}

	/**
	 * Close a client's socket if a new connection gets a response, and that one does not.
	 * Blocks, and does not rely on the client's event thread, which may be the cause.
	 */
	static void closeIfSilent(ZooKeeper client, String address, Duration timeout) {
		Future<?> response = CompletableFuture.supplyAsync(ThrowingSupplier.of(() -> client.exists("/", false)),
				LibraryTimer::execute);
		if (Timeouts.await(response, timeout.dividedBy(8))) {
			return;
		}
		CompletableFuture<KeeperState> state = new CompletableFuture<>();
		try (ZooKeeper probe = new ZooKeeper(address, client.getSessionTimeout(),
				(event) -> state.complete(event.getState()), client.getClientConfig())) {
			if (Timeouts.await(state, timeout) && probe.getState().isConnected()
					&& !Timeouts.await(response, timeout.dividedBy(8))) {
				client.getTestable().closeSocket();
			}
		}
		catch (IOException | InterruptedException ex) {
			logger.debug("The connection to ZooKeeper cannot be checked", ex);
		}
	}

}
