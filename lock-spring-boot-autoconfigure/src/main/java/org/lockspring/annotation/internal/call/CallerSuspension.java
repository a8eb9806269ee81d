package org.lockspring.annotation.internal.call;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.internal.Memo;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.transaction.internal.CallerTransactions;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.annotation.AdviceMode;

/** Applies {@code joinTransaction = false}, and decides which methods may have it. */
public final class CallerSuspension {

	private final Supplier<Optional<CallerTransactions>> transactions;

	private final AdviceMode mode;

	CallerSuspension(BeanFactory beanFactory, AdviceMode mode) {
		this.transactions = Memo
			.of(() -> Optional.ofNullable(beanFactory.getBeanProvider(CallerTransactions.class).getIfAvailable()));
		this.mode = mode;
	}

	/**
	 * Check the methods that have the attribute, and note those that could have it.
	 * @param mistakes receives those on which it cannot work
	 */
	public void check(List<LockedMethod> methods, Mistakes mistakes) {
		if (methods.isEmpty()) {
			return;
		}
		mistakes.checkEach(methods.stream().filter((method) -> !method.joinsTransaction()).toList(), this::require);
		// Overloaded methods have one name in their requests
		Supplier<Map<String, Boolean>> candidates = Memo.of(() -> methods.stream()
			.collect(Collectors.toMap((method) -> LockedMethod.name(method.method(), method.type()),
					(method) -> findObstacle(method) == null, Boolean::logicalAnd)));
		this.transactions.get()
			.ifPresent((found) -> found.setCandidates((name) -> candidates.get().getOrDefault(name, false)));
	}

	/**
	 * Run a call without the transaction of its caller.
	 * @param preparation evaluates the keys, which may still read in that transaction
	 */
	@Nullable Object run(LockedMethod method, Supplier<LockedCall> preparation) throws Throwable {
		// The class of a bean is not always known at startup
		require(method);
		LockedCall call = preparation.get();
		return this.transactions.get()
			.orElseThrow()
			.suspend(method.method(), method.type(), call.keys(), call::acquireLeases);
	}

	private void require(LockedMethod method) {
		InvalidLockDefinitionException obstacle = findObstacle(method);
		if (obstacle != null) {
			throw obstacle;
		}
		if (method.locks().stream().anyMatch(PlannedLock::joinTransaction)) {
			throw refuse(method, "another lock of the method joins, and they are acquired together",
					"Set joinTransaction = false on each @DistributedLock of the method");
		}
	}

	private @Nullable InvalidLockDefinitionException findObstacle(LockedMethod method) {
		String lockFirst = "Remove the attribute, and acquire the lock before the caller's transaction begins";
		if (method.isReactive()) {
			return refuse(method,
					"the method is reactive or suspends, and only a blocking transaction can be suspended", lockFirst);
		}
		if (this.mode == AdviceMode.ASPECTJ) {
			return refuse(method, "lock.annotation.mode is aspectj, and a woven lock may lie inside the method's own "
					+ "transaction", lockFirst);
		}
		if (method.guard() != null || method.leadership() != null || !method.senderLocks().isEmpty()) {
			return refuse(method,
					"@LeaderOnly, @RequiresFencingToken or @RejectDuplicates on the same method would still join",
					"Move that annotation to the caller");
		}
		if (this.transactions.get().filter((found) -> found.isNew(method.method(), method.type())).isEmpty()) {
			return refuse(method,
					"the method has no transaction of its own, so the lock could end before the commit of its work",
					"Add @Transactional(propagation = REQUIRES_NEW), which needs a transaction manager. If the method "
							+ "must commit with its caller, remove the attribute");
		}
		return null;
	}

	private static InvalidLockDefinitionException refuse(LockedMethod method, String cause, String remedy) {
		return method.refuse("it has joinTransaction = false, but " + cause, remedy);
	}

}
