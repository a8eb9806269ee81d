package org.lockspring.zookeeper;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.lockspring.internal.LibraryTimer;
import org.lockspring.internal.Timeouts;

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
		CompletableFuture<Boolean> connected = new CompletableFuture<>();
		List<ZooKeeper> probes = new ArrayList<>();
		try {
			// One client would pick a member at random, perhaps the silent one
			for (String member : address.split("/", 2)[0].split(",", -1)) {
				if (!member.isBlank()) {
					probes.add(new ZooKeeper(member.strip(), client.getSessionTimeout(), (event) -> {
						if (event.getState() == KeeperState.SyncConnected) {
							connected.complete(true);
						}
					}, client.getClientConfig()));
				}
			}
			if (Timeouts.await(connected, timeout) && !Timeouts.await(response, timeout.dividedBy(8))) {
				client.getTestable().closeSocket();
			}
		}
		catch (IOException ex) {
			logger.debug("The connection to ZooKeeper cannot be checked", ex);
		}
		finally {
			// A silent probe takes up to a session timeout to close
			probes.forEach((probe) -> LibraryTimer.execute(() -> close(probe)));
		}
	}

	private static void close(ZooKeeper probe) {
		try {
			probe.close();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
