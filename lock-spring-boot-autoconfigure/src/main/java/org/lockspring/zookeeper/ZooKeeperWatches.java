package org.lockspring.zookeeper;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockBackend.Subscription;

/**
 * Notifies listeners of the deletion of lock nodes. A watch ends with its node or its
 * session, so it is set again whenever the lock turns out to be busy.
 */
final class ZooKeeperWatches {

	/** The open subscriptions by path. The lists are immutable. */
	private final Map<String, List<Watch>> watches = new ConcurrentHashMap<>();

	/**
	 * Notify a listener of the deletions of a node. It is also notified when the watch
	 * begins and after a lost connection, because the node may have been deleted before.
	 */
	Subscription subscribe(ZooKeeperSession session, String path, Runnable listener) {
		Watch watch = new Watch(path, listener);
		this.watches.merge(path, List.of(watch),
				(present, added) -> Stream.concat(present.stream(), added.stream()).toList());
		watch.set(session);
		return watch;
	}

	/** Watch the node of the current holder, if anybody listens. */
	void restore(ZooKeeperSession session, String path) {
		this.watches.getOrDefault(path, List.of()).forEach((watch) -> watch.set(session));
	}

	private void remove(Watch watch) {
		this.watches.computeIfPresent(watch.path, (path, present) -> {
			List<Watch> others = present.stream().filter((other) -> !other.equals(watch)).toList();
			return others.isEmpty() ? null : others;
		});
	}

	/**
	 * One subscription. It sends its requests while it is synchronized, so that the
	 * removal reaches the server last.
	 */
	private final class Watch implements Subscription {

		private final String path;

		private final Runnable listener;

		/** The session that has the watch, or has been asked to set it. */
		private @Nullable ZooKeeperSession session;

		private boolean closed;

		private volatile boolean begun;

		Watch(String path, Runnable listener) {
			this.path = path;
			this.listener = listener;
		}

		synchronized void set(ZooKeeperSession current) {
			if (!this.closed && !current.equals(this.session)) {
				this.session = current;
				current.watch(this.path, (event) -> onEvent(current, event.getType()),
						(code) -> onResponse(current, code));
			}
		}

		private void onResponse(ZooKeeperSession source, Code code) {
			if (code != Code.OK) {
				endedIn(source);
			}
			if (code == Code.NONODE || (code == Code.OK && !this.begun)) {
				this.begun = true;
				this.listener.run();
			}
		}

		private void onEvent(ZooKeeperSession source, EventType type) {
			if (type != EventType.None) {
				endedIn(source);
			}
			if (type == EventType.ChildWatchRemoved) {
				// Another subscription on the same client may have been closed
				set(source);
			}
			else {
				this.listener.run();
			}
		}

		private synchronized void endedIn(ZooKeeperSession source) {
			if (source.equals(this.session)) {
				this.session = null;
			}
		}

		@Override
		public synchronized void close() {
			this.closed = true;
			remove(this);
			if (this.session != null) {
				this.session.unwatch(this.path);
				this.session = null;
			}
		}

	}

}
