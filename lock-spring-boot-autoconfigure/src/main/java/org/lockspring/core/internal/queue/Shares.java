package org.lockspring.core.internal.queue;

import java.util.ArrayList;
import java.util.List;

/**
 * The shared entries of one lock that readers may still join. Part of a
 * {@link LockStateMachine}.
 */
final class Shares {

	private final List<Share> open = new ArrayList<>(1);

	boolean isEmpty() {
		return this.open.isEmpty();
	}

	/** Add a new entry, with its first reader. */
	void add(Share share, Caller reader, List<Effect> effects) {
		admit(reader, share, effects);
		this.open.add(share);
	}

	/** Let the readers ahead of the first writer join the entries. */
	void admitReaders(Callers queue, long now, List<Effect> effects) {
		this.open.removeIf((share) -> !share.isOpen(now));
		if (!this.open.isEmpty()) {
			queue.removeReaders((reader) -> join(reader, now, effects));
		}
	}

	private boolean join(Caller reader, long now, List<Effect> effects) {
		for (Share share : this.open) {
			if (share.isOpen(now) && Validity.suits(reader, share.attempt(), share.entry(), share.end(), now)) {
				admit(reader, share, effects);
				return true;
			}
		}
		return false;
	}

	private static void admit(Caller reader, Share share, List<Effect> effects) {
		share.add(reader);
		effects.add(new Effect.Admit(reader, share));
	}

}
