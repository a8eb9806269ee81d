package org.lockspring.transaction.internal.fence;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.internal.Memo;
import org.lockspring.transaction.internal.CallerTransactions;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Suspends what the {@code REQUIRES_NEW} of a method would suspend, but before its locks
 * are acquired. The fence then sees an ordinary outermost call.
 */
public final class SuspendedCallers implements CallerTransactions, AopInfrastructureBean {

	private static final TransactionDefinition NO_TRANSACTION = new DefaultTransactionDefinition(
			TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

	private final Supplier<Declarations> declarations;

	private final List<DeferredRelease> releases;

	private final List<TransactionFence> fences;

	private final Synchronizations synchronizations = new Synchronizations();

	private volatile Predicate<String> candidates = (method) -> false;

	public SuspendedCallers(BeanFactory beanFactory, List<DeferredRelease> releases, List<TransactionFence> fences) {
		this.declarations = Memo.of(() -> new Declarations(beanFactory));
		this.releases = releases;
		this.fences = fences;
	}

	@Override
	public boolean isNew(Method method, Class<?> type) {
		return this.declarations.get()
			.attribute(method, type)
			.filter((declared) -> declared.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW)
			.isPresent();
	}

	@Override
	public @Nullable Object suspend(Method method, Class<?> type, Collection<String> keys, Call call) throws Throwable {
		// A re-entry renews the caller's claim, which needs the caller's connection
		keys.stream()
			.flatMap((key) -> this.releases.stream().flatMap((release) -> release.kept(key).stream()))
			.forEach((lease) -> this.fences.forEach((fence) -> fence.reentering(lease, Admission.PLAIN)));
		PlatformTransactionManager manager = this.declarations.get().manager(method, type);
		TransactionStatus scope = manager.getTransaction(NO_TRANSACTION);
		try {
			// Even a refused call is no code that runs without a transaction
			TransactionState.current().terminations().betweenInnerTransactions();
			return this.synchronizations.without(call,
					keys.stream().filter(this::isNewKey).collect(Collectors.toSet()));
		}
		finally {
			manager.commit(scope);
		}
	}

	private boolean isNewKey(String key) {
		return !CurrentLock.isHeld(key) && this.releases.stream().allMatch((release) -> release.kept(key).isEmpty());
	}

	@Override
	public boolean canSuspendFor(String method) {
		return this.candidates.test(method);
	}

	@Override
	public void setCandidates(Predicate<String> methods) {
		this.candidates = methods;
	}

	/** Finds the attributes and the manager of a method as its own advice does. */
	private static final class Declarations extends TransactionAspectSupport {

		private static final String SOURCE = "transactionAttributeSource";

		Declarations(BeanFactory beans) {
			TransactionAttributeSource unique = beans.getBeanProvider(TransactionAttributeSource.class).getIfUnique();
			TransactionAttributeSource source = (unique == null && beans.containsBean(SOURCE))
					? beans.getBean(SOURCE, TransactionAttributeSource.class) : unique;
			setBeanFactory(beans);
			setTransactionAttributeSource(source);
			// The interceptor knows the manager of a TransactionManagementConfigurer
			beans.getBeanProvider(TransactionInterceptor.class)
				.stream()
				.filter((advice) -> Objects.equals(advice.getTransactionAttributeSource(), source))
				.findFirst()
				.ifPresent((advice) -> setTransactionManager(advice.getTransactionManager()));
		}

		Optional<TransactionAttribute> attribute(Method method, Class<?> type) {
			return Optional.ofNullable(getTransactionAttributeSource())
				.map((source) -> source.getTransactionAttribute(method, type));
		}

		PlatformTransactionManager manager(Method method, Class<?> type) {
			if (determineTransactionManager(attribute(method, type).orElseThrow(),
					type) instanceof PlatformTransactionManager manager) {
				return manager;
			}
			throw new IllegalStateException(
					method + " blocks, so its @Transactional needs a PlatformTransactionManager");
		}

	}

	/**
	 * Suspends the callbacks of the thread, which only a manager can do.
	 * {@code NOT_SUPPORTED} leaves those of another manager's transaction in place, and
	 * otherwise begins a list of its own. Either list would hide from the fence that the
	 * call is the outermost one.
	 */
	@SuppressWarnings("serial") // it never leaves its bean
	private static final class Synchronizations extends AbstractPlatformTransactionManager {

		@Nullable Object without(Call call, Set<String> newKeys) throws Throwable {
			SuspendedResourcesHolder suspended = suspend(null);
			Runnable rejoin = TransactionState.current().leaveToCaller(newKeys);
			try {
				return call.run();
			}
			finally {
				rejoin.run();
				resume(null, suspended);
			}
		}

		@Override
		protected Object doGetTransaction() {
			throw new UnsupportedOperationException();
		}

		@Override
		protected void doBegin(Object transaction, TransactionDefinition definition) {
			throw new UnsupportedOperationException();
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
			throw new UnsupportedOperationException();
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
			throw new UnsupportedOperationException();
		}

	}

}
