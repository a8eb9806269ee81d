package org.lockspring.jpa.internal;

import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;

import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.event.spi.EventSource;
import org.lockspring.LockLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.transaction.internal.TransactionReports;

import org.springframework.util.ClassUtils;

/**
 * Counts the rows that locks have read again for each persistence context, and explains a
 * slow loop.
 */
final class RepeatedReads {

	private static final long MANY_ROWS = 100_000;

	private final Map<EventSource, Count> counts = Collections.synchronizedMap(new WeakHashMap<>());

	private final Reporter reporter;

	RepeatedReads(Reporter reporter) {
		this.reporter = reporter;
	}

	/** Note that a lock has compared the entities of a session with their rows. */
	void add(EventSource session, LockLease lease) {
		PersistenceContext context = session.getPersistenceContextInternal();
		if (context.getNumberOfManagedEntities() == 0) {
			return;
		}
		Count earlier = this.counts.get(session);
		Object oldest = (earlier != null) ? earlier.oldest().get() : null;
		long before = (earlier != null && oldest != null && context.isEntryFor(oldest)) ? earlier.rows() : 0;
		long rows = before + rows(context);
		this.counts.put(session,
				new Count(new WeakReference<>(context.reentrantSafeEntityEntries()[0].getKey()), rows));
		if (before < MANY_ROWS && rows >= MANY_ROWS) {
			this.reporter.report(report(lease, rows));
		}
	}

	private static long rows(PersistenceContext context) {
		AtomicLong rows = new AtomicLong(context.getNumberOfManagedEntities());
		context.forEachCollectionEntry((collection, entry) -> {
			if (collection.wasInitialized()) {
				rows.addAndGet((collection instanceof Collection<?> all) ? all.size()
						: (collection instanceof Map<?, ?> map) ? map.size() : 1);
			}
		}, false);
		return rows.get();
	}

	private static Report report(LockLease lease, long rows) {
		String origin = TransactionReports.origin(lease);
		Report report = new Report(Risk.REPEATED_REFRESH, false, origin.isEmpty() ? caller() : origin,
				"its locks are slow, because each compares all entities of a large persistence context with the database",
				"Acquire all locks first with LockTemplate.executeAll. Or loop over ids instead of entities, and call "
						+ "EntityManager.clear() after each item; inside a transaction, call flush() before that")
			.underLock(lease.key());
		return report.on("%s, after %d rows had been read again".formatted(report.occasion(), rows));
	}

	/** Return the innermost method of the application. */
	private static String caller() {
		return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
			.walk((frames) -> frames.filter((frame) -> isOfApplication(frame.getDeclaringClass()))
				.findFirst()
				.map((frame) -> ClassUtils.getShortName(frame.getDeclaringClass()) + "#" + frame.getMethodName()))
			.orElse("LockTemplate");
	}

	private static boolean isOfApplication(Class<?> type) {
		return type.getClassLoader() != null && !type.getName().startsWith("org.springframework.")
				&& !type.getProtectionDomain().equals(RepeatedReads.class.getProtectionDomain());
	}

	/** Once the oldest entity is gone, the caller has cleared the context. */
	private record Count(Reference<Object> oldest, long rows) {
	}

}
