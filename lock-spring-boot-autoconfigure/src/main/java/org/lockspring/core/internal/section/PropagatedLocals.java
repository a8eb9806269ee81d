package org.lockspring.core.internal.section;

import java.util.function.Supplier;

import io.micrometer.context.ContextSnapshot;
import io.micrometer.context.ContextSnapshotFactory;
import org.apache.commons.logging.LogFactory;

import org.springframework.util.ClassUtils;

/**
 * The thread locals of a caller that Micrometer's context propagation knows, such as its
 * tenant. Without that library, there are none.
 */
final class PropagatedLocals {

	private static final boolean AVAILABLE = ClassUtils.isPresent("io.micrometer.context.ContextSnapshotFactory",
			PropagatedLocals.class.getClassLoader());

	private final Supplier<Runnable> setting = AVAILABLE ? Snapshots.capture() : () -> PropagatedLocals::keep;

	/** Set what the thread that created this object had, and return what undoes that. */
	Runnable set() {
		try {
			return this.setting.get();
		}
		catch (RuntimeException ex) {
			// The caller would wait for ever. A store reports a tenant that is missing
			LogFactory.getLog(PropagatedLocals.class)
				.debug("A ThreadLocalAccessor has failed, so a lock operation runs "
						+ "without the caller's thread-local values", ex);
			return PropagatedLocals::keep;
		}
	}

	/** Remove all such thread locals, and return what restores them. */
	static Runnable clear() {
		return AVAILABLE ? Snapshots.clear() : PropagatedLocals::keep;
	}

	/** Nothing has changed. */
	private static void keep() {
	}

	private static final class Snapshots {

		/** A caller binds its leases itself. */
		private static final ContextSnapshotFactory capturing = ContextSnapshotFactory.builder()
			.captureKeyPredicate((key) -> !key.equals(ReactiveLeases.KEY))
			.build();

		private static final ContextSnapshot empty = ContextSnapshotFactory.builder()
			.clearMissing(true)
			.build()
			.captureFrom();

		private Snapshots() {
		}

		static Supplier<Runnable> capture() {
			ContextSnapshot snapshot = capturing.captureAll();
			return () -> snapshot.setThreadLocals()::close;
		}

		static Runnable clear() {
			return empty.setThreadLocals()::close;
		}

	}

}
