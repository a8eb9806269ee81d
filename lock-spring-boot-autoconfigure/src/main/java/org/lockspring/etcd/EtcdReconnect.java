package org.lockspring.etcd;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import io.etcd.jetcd.Client;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import org.lockspring.internal.PrivateMember;

/**
 * Makes a client without a usable connection start over. gRPC has no timeout for its
 * handshake, and sends no ping during it, so it would wait forever for a frozen server
 * whose kernel has accepted the connection.
 */
final class EtcdReconnect {

	/** Leaves a slow handshake time to finish. */
	private static final long INTERVAL = TimeUnit.SECONDS.toNanos(10);

	private final AtomicLong latest = new AtomicLong(System.nanoTime());

	private final Client client;

	EtcdReconnect(Client client) {
		this.client = client;
	}

	void requestFailed() {
		long now = System.nanoTime();
		long before = this.latest.get();
		Object found = PrivateMember.ETCD_CONNECTIONS.get(this.client)
			.flatMap(PrivateMember.ETCD_CHANNEL::get)
			.orElse(null);
		if (now - before >= INTERVAL && found instanceof ManagedChannel channel
				&& channel.getState(false) != ConnectivityState.READY && this.latest.compareAndSet(before, now)) {
			channel.enterIdle();
		}
	}

}
