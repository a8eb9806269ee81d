package org.lockspring.etcd;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.LibraryTimer;

/**
 * Watches one key for its deletion. After a lost connection, the client continues the
 * watch. If the server has ended the watch, for example because of a compaction, this
 * class opens another one.
 */
final class EtcdWatch implements Watch.Listener {

	private static final Log logger = LogFactory.getLog(EtcdWatch.class);

	private static final WatchOption DELETIONS = WatchOption.builder()
		.withNoPut(true)
		.withCreateNotify(true)
		.withRequireLeader(true)
		.build();

	private static final long REOPEN_PAUSE = TimeUnit.MILLISECONDS.toNanos(200);

	private final Client client;

	private final ByteSequence key;

	private final Runnable listener;

	private final AtomicBoolean open = new AtomicBoolean();

	private Watch.@Nullable Watcher watcher;

	private boolean closed;

	EtcdWatch(Client client, ByteSequence key, Runnable listener) {
		this.client = client;
		this.key = key;
		this.listener = listener;
	}

	synchronized void open() {
		closeWatcher();
		if (this.closed) {
			return;
		}
		try {
			this.open.set(true);
			this.watcher = this.client.getWatchClient().watch(this.key, DELETIONS, this);
		}
		catch (RuntimeException ex) {
			logger.debug("The key of a lock cannot be watched", ex);
		}
	}

	/** Also called when the watch begins: the key may have been deleted before. */
	@Override
	public void onNext(WatchResponse response) {
		this.listener.run();
	}

	@Override
	public void onError(Throwable ex) {
		logger.debug("The watch of a lock was interrupted", ex);
	}

	/** The client holds a lock of its own here, so this method must not wait for ours. */
	@Override
	public void onCompleted() {
		if (this.open.compareAndSet(true, false)) {
			var unused = LibraryTimer.schedule(REOPEN_PAUSE, this::open);
		}
	}

	synchronized void close() {
		this.closed = true;
		closeWatcher();
	}

	private void closeWatcher() {
		this.open.set(false);
		if (this.watcher != null) {
			this.watcher.close();
			this.watcher = null;
		}
	}

}
