package org.lockspring.annotation;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.Position.Kind;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.target.EmptyTargetSource;

/**
 * The way of one method's calls through the advice of its proxy. The application's advice
 * keeps its order, and the library fits in between:
 * <ul>
 * <li>Leases follow authorization and the advice that records a delivery, and precede all
 * other advice.</li>
 * <li>A transaction of the library begins where {@code @Transactional} begins it. For a
 * method without one, that is behind all advice, as its own transactions would.</li>
 * <li>Only a call that reaches the method leaves a trace.</li>
 * </ul>
 *
 * @param lock where the leases are acquired; {@code null} without a proxy
 * @param subscription where each subscription starts over; {@code null} if not needed
 * @param transaction where the library begins its transaction; {@code null} if no advice
 * lies between the lock and that place
 * @param start where the method starts; {@code null} if no advice could deny the call
 * @param transactional whether advice begins a transaction for the method
 */
record CallPath(@Nullable Position lock, @Nullable Position subscription, @Nullable Position transaction,
		@Nullable Position start, boolean transactional) {

	/** The way of a woven method, which knows no other advice. */
	static final CallPath DIRECT = new CallPath(null, null, null, null, false);

	/** Spring Security applies them to the result. */
	private static final List<String> AFTER_AUTHORIZATION = List.of(
			"org.springframework.security.access.prepost.PostAuthorize",
			"org.springframework.security.access.prepost.PostFilter");

	/** Find the way through a proxy that has its {@link Position positions}. */
	static CallPath of(LockedMethod method, Advised proxy) {
		List<Advisor> passed = Stream.of(proxy.getAdvisors())
			.dropWhile((advisor) -> !(advisor instanceof Position))
			.filter((advisor) -> advisor instanceof Position || LockAdvisors.surrounds(advisor, method))
			.toList();
		int lock = findLock(method, passed);
		Position subscription = (lock > 1 && method.isReactive()) ? (Position) passed.get(0) : null;
		List<Advisor> inside = passed.subList(lock + 1, passed.size());
		List<Advisor> outsideTransaction = inside.stream().takeWhile((advisor) -> !isTransactional(advisor)).toList();
		boolean transactional = outsideTransaction.size() < inside.size();
		// In a proxy without a target, the last advice is the method
		boolean hasTarget = !(proxy.getTargetSource() instanceof EmptyTargetSource)
				&& method.method().getDeclaringClass().isAssignableFrom(method.type());
		Position transaction = (!method.isReactive() && (transactional || hasTarget)) ? behindAdvice(outsideTransaction)
				: null;
		Position start = (hasTarget && (method.hasTokens() || method.hasMinHold() || method.hasKeyFromBean()))
				? behindAdvice(inside.stream().filter((advisor) -> !isTransactional(advisor)).toList()) : null;
		return new CallPath((Position) passed.get(lock), subscription, transaction, start, transactional);
	}

	/** Return the last position of a lock that only those kinds of advice precede. */
	private static int findLock(LockedMethod method, List<Advisor> passed) {
		int lock = 1;
		boolean authorized = false;
		for (int i = 2; i < passed.size() && !examinesSkippedResult(method); i++) {
			Advisor advisor = passed.get(i);
			if (advisor instanceof Position position) {
				lock = (authorized && position.kind() == Kind.LOCK) ? i : lock;
			}
			else if (LockAdvisors.isAuthorizing(advisor.getAdvice())) {
				authorized = true;
			}
			else if (LockAdvisors.isRecordingDelivery(advisor.getAdvice()) && !maySkip(method)) {
				// It must see a busy lock, but would record a skipped call as complete
				authorized = true;
			}
			else {
				break;
			}
		}
		return lock;
	}

	/** Spring Security would fail on the empty result of a skipped call. */
	private static boolean examinesSkippedResult(LockedMethod method) {
		return maySkip(method) && AFTER_AUTHORIZATION.stream().anyMatch(method::isAnnotatedWith);
	}

	private static boolean maySkip(LockedMethod method) {
		return method.locks().stream().anyMatch((lock) -> lock.onBusy() == OnBusy.SKIP || lock.leader() != null);
	}

	/** Return the last position among some advisors, if advice precedes it. */
	private static @Nullable Position behindAdvice(List<Advisor> advisors) {
		Position last = null;
		boolean advised = false;
		for (Advisor advisor : advisors) {
			if (!(advisor instanceof Position position)) {
				advised = true;
			}
			else if (advised && position.kind() != Kind.LOCK) {
				last = position;
			}
		}
		return last;
	}

	private static boolean isTransactional(Advisor advisor) {
		return LockAdvisors.isTransactional(advisor.getAdvice());
	}

	boolean uses(Position position) {
		return Stream.of(this.lock, this.subscription, this.transaction, this.start).anyMatch(position::equals);
	}

}
