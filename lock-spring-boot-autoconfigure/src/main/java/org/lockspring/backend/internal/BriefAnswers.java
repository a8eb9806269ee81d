package org.lockspring.backend.internal;

import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;

/**
 * A {@link LockBackend} that needs a further round trip to tell when a holder's entry
 * ends. A caller that is not going to wait can do without that.
 */
public interface BriefAnswers {

	/**
	 * As {@link LockBackend#acquire}, but the answer "busy" may name only the owner.
	 * @param timed selects the owners whose remaining time is needed nevertheless
	 */
	CompletionStage<Acquisition> acquireBriefly(LockAttempt attempt, Predicate<String> timed);

}
