package org.lockspring.shedlock;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;

import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;

/**
 * A lock that can outlive a failed extension. Its job may go on, and without the lease on
 * its thread, the job's later transactions would commit unfenced.
 */
abstract class FencedLock extends AbstractSimpleLock {

	/** Only these callers are known to unlock after a failed extension. */
	private static final Set<Class<?>> UNLOCKING = Set.of(LockExtender.class, KeepAliveLockProvider.class);

	private final LockMode mode;

	FencedLock(LockConfiguration configuration, LockMode mode) {
		super(configuration);
		this.mode = mode;
	}

	LockMode mode() {
		return this.mode;
	}

	/** An exception from {@code doExtend} leaves this lock open for its unlock. */
	@Override
	public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
		try {
			return super.extend(lockAtMostFor, lockAtLeastFor);
		}
		catch (LockLostException ex) {
			return Optional.empty();
		}
	}

	/** Return whether the lease must stay open although this extension has failed. */
	boolean staysOpen() {
		return this.mode == LockMode.CORRECTNESS && StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
			.walk((frames) -> frames.anyMatch((frame) -> UNLOCKING.contains(frame.getDeclaringClass().getNestHost())));
	}

}
