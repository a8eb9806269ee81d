package org.lockspring.core;

import java.util.List;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.HeldLocks.HeldLock;
import org.lockspring.core.HeldLocks.Listed;
import org.lockspring.core.internal.queue.LocalSelection;
import org.lockspring.core.internal.queue.LockPage;
import org.lockspring.core.internal.queue.LockPages;

/** Describes only the locks of a page. */
final class LockPager implements LockPages {

	@Override
	public LockPage<HeldLock> stored(HeldLocks stored, int limit, long first, int size) {
		List<Listed> all = stored.read(limit);
		boolean capped = all.stream()
			.collect(Collectors.groupingBy(Listed::backend, Collectors.summingInt((lock) -> 1)))
			.values()
			.stream()
			.anyMatch((count) -> count >= limit);
		return new LockPage<>(all.stream().skip(first).limit(size).map(Listed::describe).toList(), all.size(), capped);
	}

	@Override
	public LockPage<LocalLock> local(LockTemplate template, @Nullable String key, int size) {
		LocalSelection selection = new LocalSelection(key, size);
		template.select(selection);
		return new LockPage<>(selection.first(), selection.total(), false);
	}

}
