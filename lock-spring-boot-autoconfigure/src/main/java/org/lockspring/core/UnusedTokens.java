package org.lockspring.core;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;

/**
 * Reports, once for each caller, a critical section whose fencing token protects nothing.
 */
final class UnusedTokens {

	private static final Log logger = LogFactory.getLog(UnusedTokens.class);

	private final Set<String> reported = ConcurrentHashMap.newKeySet();

	/**
	 * Return a check that reports a call during which the number of uses has not grown.
	 */
	Runnable watch(LockRequest request, LongSupplier uses) {
		long before = uses.getAsLong();
		return () -> {
			if (request.mode() == LockMode.CORRECTNESS && uses.getAsLong() == before) {
				report(request);
			}
		};
	}

	void report(LockRequest request) {
		if (this.reported.add(request.caller().isEmpty() ? request.name() : request.caller())) {
			logger.warn(("Lock %s has mode = CORRECTNESS, but this call had no fenced transaction and did not read its "
					+ "fencing token. If it writes, for example in auto-commit mode, a holder that has stalled can still "
					+ "write. Make the method @Transactional, set lock.fencing.jdbc.auto-commit=true, or send "
					+ "CurrentLock.fencingToken() to the resource and let it refuse older tokens. If a duplicate run does "
					+ "no harm, use mode = EFFICIENCY")
				.formatted(request.description()));
		}
	}

}
