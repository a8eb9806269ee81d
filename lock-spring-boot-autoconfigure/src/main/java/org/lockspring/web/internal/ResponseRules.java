package org.lockspring.web.internal;

import java.util.function.BooleanSupplier;

import org.lockspring.internal.RequestCommits;
import org.lockspring.internal.RequestCommits.Finding;

/**
 * The facts about an application that decide its responses to refused calls.
 *
 * @param problemDetails whether it has a {@code ResponseEntityExceptionHandler}
 * @param hasDatabase whether a request can commit anything
 * @param hasUnseenDatabase whether it can do so unseen by {@link RequestCommits}
 */
public record ResponseRules(boolean problemDetails, BooleanSupplier hasDatabase, BooleanSupplier hasUnseenDatabase) {

	/**
	 * Return whether a request may get status 503, after which some clients repeat it.
	 * @param onThisThread whether the handler has failed on the calling thread
	 */
	boolean allowsRetry(boolean onThisThread) {
		Finding finding = RequestCommits.find();
		if (finding == Finding.SOMETHING) {
			return false;
		}
		return (finding != null && onThisThread) ? finding == Finding.NOTHING && !this.hasUnseenDatabase.getAsBoolean()
				: !this.hasDatabase.getAsBoolean();
	}

}
