package org.lockspring.core.internal.lease;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.CompletedCaller;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/** What the fencing token of one lease has protected. */
public final class TokenUse {

	private static final String REMEDY = "Write through a DataSource bean or in Spring's @Transactional, or send "
			+ "CurrentLock.fencingToken() to the resource and let it refuse older tokens. If a "
			+ "duplicate run does no harm, use mode = EFFICIENCY";

	private final Reporter reporter;

	private final List<LeaseHooks> participants;

	private final AtomicLong uses = new AtomicLong();

	private final AtomicLong commits = new AtomicLong();

	private volatile boolean fenced;

	private volatile boolean cutShort;

	public TokenUse(Reporter reporter, List<LeaseHooks> participants) {
		this.reporter = reporter;
		this.participants = participants;
	}

	/** Return the locked method or the name of a request; empty if there is neither. */
	public static String origin(LockRequest request) {
		return request.caller().isEmpty() ? request.name() : request.caller();
	}

	/**
	 * Note that the token protects a transaction, or that the application has read it.
	 */
	public void use() {
		this.uses.incrementAndGet();
	}

	/**
	 * Note how a call has ended. The last one counts, which is the outermost.
	 * @param completed whether it ran to its end, and so has reached its transaction
	 */
	void ended(boolean completed) {
		this.cutShort = !completed;
	}

	/** Return whether a call has completed, and nobody has used the token. */
	boolean isUnused() {
		return this.uses.get() == 0 && !this.cutShort;
	}

	public void committed(boolean fenced) {
		this.commits.incrementAndGet();
		this.fenced = fenced;
	}

	public long commits() {
		return this.commits.get();
	}

	/**
	 * Return whether a fenced transaction contains all that the critical section did. The
	 * commit of one of several transactions says nothing about what followed it.
	 */
	boolean isFenced() {
		return this.fenced;
	}

	/** Return a check that reports a call during which nobody has used the token. */
	public Runnable watch(LockRequest request) {
		long before = this.uses.get();
		return () -> {
			if (request.mode() == LockMode.CORRECTNESS && this.uses.get() == before) {
				reportUnused(request);
			}
		};
	}

	/** A warning, because the call may have had nothing to write. */
	void reportUnused(LockRequest request) {
		String origin = origin(request);
		boolean inCallback = this.participants.stream()
			.anyMatch((participant) -> participant instanceof CompletedCaller caller && caller.isLockedInCallback());
		this.reporter.report(new Report(Risk.UNUSED_TOKEN, false, origin.isEmpty() ? "A lock" : origin,
				"it has mode = CORRECTNESS, but this call had no fenced transaction and did not read its fencing "
						+ "token. If it writes, a holder that has stalled can still write",
				inCallback ? CompletedCaller.REMEDY : REMEDY)
			.named(origin)
			.underLock(request.key()));
	}

}
