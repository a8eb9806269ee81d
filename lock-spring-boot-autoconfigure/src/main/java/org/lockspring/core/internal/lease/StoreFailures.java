package org.lockspring.core.internal.lease;

import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;

/** Quotes a store's failure in a message that has already named the lock. */
final class StoreFailures {

	private StoreFailures() {
	}

	/** Return the text without its mention of the lock, whose key may be a long hash. */
	static String withoutLock(@Nullable String text, LockRequest request) {
		return String.valueOf(text)
			.replaceFirst("Lock " + Pattern.quote(request.description()) + " could not be \\w+: ", "");
	}

}
