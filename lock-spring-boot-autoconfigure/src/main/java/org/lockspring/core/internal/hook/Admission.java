package org.lockspring.core.internal.hook;

import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.FencingGuard;

/**
 * Describes a call to the participants that admit its leases.
 *
 * @param afterAdvice collects the work that has to follow the application's advice
 * between the leases and the method, because that advice may choose the database;
 * {@code null} if there is no such advice
 * @param joinedGuards the guards that claim in the caller's reactive transaction. A claim
 * of their own would take a second connection for each caller, and could exhaust the
 * pool. {@code null} if the caller has no reactive transaction
 */
public record Admission(@Nullable Map<Object, Runnable> afterAdvice,
		@Nullable List<? extends FencingGuard> joinedGuards) {

	/** A call that has neither advice behind its locks nor a reactive transaction. */
	public static final Admission PLAIN = new Admission(null, null);

	/** Return the admission of a call with advice, which runs the work in its order. */
	public static Admission beforeAdvice(Map<Object, Runnable> work) {
		return new Admission(work, null);
	}

	public Admission joining(List<? extends FencingGuard> guards) {
		return new Admission(this.afterAdvice, guards);
	}

	public boolean precedesAdvice() {
		return this.afterAdvice != null;
	}

	/**
	 * Run work after the advice that this admission {@linkplain #precedesAdvice
	 * precedes}.
	 * @param subject replaces earlier work for an equal one, as after a second
	 * acquisition
	 */
	public void postpone(Object subject, Runnable work) {
		Map<Object, Runnable> postponed = Objects.requireNonNull(this.afterAdvice);
		postponed.remove(subject);
		postponed.put(subject, work);
	}

	public boolean hasReactiveTransaction() {
		return this.joinedGuards != null;
	}

	public boolean claimsInTransaction(FencingGuard guard) {
		return this.joinedGuards != null && this.joinedGuards.stream()
			.anyMatch((joined) -> joined.equals(guard) || joined.forSenders().equals(guard));
	}

}
