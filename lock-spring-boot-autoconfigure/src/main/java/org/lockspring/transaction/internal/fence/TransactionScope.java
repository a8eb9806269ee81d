package org.lockspring.transaction.internal.fence;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** The scope that a {@code @Transactional} method or the 'transaction' backend opens. */
public record TransactionScope(PlatformTransactionManager manager, TransactionStatus status) {

	/** Return the thread's innermost scope; {@code null} if it has none. */
	public static @Nullable TransactionScope current() {
		return Aspects.current();
	}

	/** Spring's public accessor omits the manager, and throws if there is no scope. */
	private static final class Aspects extends TransactionAspectSupport {

		static @Nullable TransactionScope current() {
			TransactionInfo info = currentTransactionInfo();
			TransactionStatus status = (info != null) ? info.getTransactionStatus() : null;
			return (info != null && status != null) ? new TransactionScope(info.getTransactionManager(), status) : null;
		}

	}

}
