package org.lockspring.fencing;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

import org.springframework.dao.OptimisticLockingFailureException;

/** The recipe for object stores in docs/guide/other-resources.md. */
class ObjectStoreRecipeTests extends GuardedResourceContract {

	@Override
	protected Resource create() {
		AtomicReference<StoredObject> store = new AtomicReference<>(new StoredObject("", 0, 0));
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				return new Holder(store, token).requests();
			}

			@Override
			public long number() {
				return store.get().content;
			}

		};
	}

	/**
	 * An object and its metadata.
	 *
	 * @param etag changes with every write
	 */
	private record StoredObject(String etag, long token, long content) {

		/** Write an object with the condition {@code If-Match}. */
		static boolean put(AtomicReference<StoredObject> store, String ifMatch, StoredObject next) {
			StoredObject current = store.get();
			return current.etag.equals(ifMatch) && store.compareAndSet(current, next);
		}

	}

	private static final class Holder {

		private final AtomicReference<StoredObject> store;

		private final FencingToken token;

		private StoredObject read;

		Holder(AtomicReference<StoredObject> store, FencingToken token) {
			this.store = store;
			this.token = token;
		}

		List<Runnable> requests() {
			return List.of(this::read, () -> {
				if (!put(this.read.content)) {
					read();
					throw new OptimisticLockingFailureException("Begin again");
				}
			}, () -> {
				if (!put(this.read.content + 1)) {
					throw new StaleFencingTokenException("object", this.token, this.token,
							"another holder has written it");
				}
			});
		}

		private void read() {
			this.read = this.store.get();
			if (this.read.token > this.token.value()) {
				throw new StaleFencingTokenException("object", this.token, new FencingToken(this.read.token),
						"it is newer");
			}
		}

		private boolean put(long content) {
			StoredObject next = new StoredObject(UUID.randomUUID().toString(), this.token.value(), content);
			boolean written = StoredObject.put(this.store, this.read.etag, next);
			this.read = written ? next : this.read;
			return written;
		}

	}

}
