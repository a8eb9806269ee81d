package org.lockspring.jpa.internal;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.regex.Pattern;

import jakarta.persistence.EntityManager;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.hibernate.FlushMode;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.internal.CallerContext;
import org.lockspring.transaction.internal.OwnCallback;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Stands in for the holder of a request's persistence context during a transaction of the
 * library, and suspends flushing until the application asks for a write. Spring tells no
 * listener when a method joins a transaction, but it does ask the holder.
 * <p>
 * Whatever is not known to be a read counts as a write, because a lost change is worse
 * than an early one.
 */
final class BorrowedContext extends EntityManagerHolder implements CallerContext.Scope, OwnCallback {

	private static final Log logger = LogFactory.getLog(BorrowedContext.class);

	/** Methods that Spring and this library call for their own purposes. */
	private static final Set<String> NEUTRAL = Set.of("getDelegate", "getTransaction", "isOpen");

	private static final Pattern READING = Pattern.compile("(find|get|is|create).*|contains");

	private final Object factory;

	private final EntityManagerHolder original;

	private final SessionImplementor session;

	private final ReadOnlyJoins joins = new ReadOnlyJoins();

	/** Present as long as the application has not asked for a write. */
	private @Nullable PendingChanges pending;

	private @Nullable FlushMode suspendedMode;

	private boolean used;

	private boolean libraryJoins;

	private boolean abandoned;

	private BorrowedContext(Object factory, EntityManagerHolder original, SessionImplementor session) {
		super(original.getEntityManager());
		this.factory = factory;
		this.original = original;
		this.session = session;
	}

	static BorrowedContext borrow(Object factory, EntityManagerHolder original, SessionImplementor session) {
		BorrowedContext borrowed = new BorrowedContext(factory, original, session);
		borrowed.bind(borrowed);
		return borrowed;
	}

	private void bind(EntityManagerHolder holder) {
		TransactionSynchronizationManager.unbindResourceIfPossible(this.factory);
		TransactionSynchronizationManager.bindResource(this.factory, holder);
	}

	/** Let the library join for another lock, which is no request to write. */
	CallerContext.Scope joinForLock() {
		checkJoins();
		this.libraryJoins = true;
		return new CallerContext.Scope() {

			@Override
			public void locked() {
				close();
			}

			@Override
			public void close() {
				BorrowedContext.this.libraryJoins = false;
			}

		};
	}

	@Override
	public void locked() {
		this.pending = super.isTransactionActive() ? findChanges() : null;
		if (this.pending == null) {
			this.used = true;
			return;
		}
		TransactionSynchronizationManager.registerSynchronization(this);
		if (!this.pending.isEmpty()) {
			suspendFlushing();
		}
	}

	private @Nullable PendingChanges findChanges() {
		try {
			return new PendingChanges(this.session, this.pending);
		}
		catch (RuntimeException ex) {
			logger.debug("The pending changes of the persistence context are unknown, so they are flushed", ex);
			return null;
		}
	}

	/** Called by the transaction manager whenever code asks for a transaction. */
	@Override
	protected boolean isTransactionActive() {
		if (this.pending != null && !this.libraryJoins) {
			this.used = true;
			checkJoins();
			this.joins.add();
		}
		return super.isTransactionActive();
	}

	@Override
	public EntityManager getEntityManager() {
		EntityManager target = super.getEntityManager();
		if (this.pending == null && !this.abandoned) {
			return target;
		}
		Class<?> type = target.getClass();
		Class<?>[] interfaces = Proxy.isProxyClass(type) ? type.getInterfaces() : ClassUtils.getAllInterfaces(target);
		return (EntityManager) Proxy.newProxyInstance(type.getClassLoader(), interfaces, (proxy, method, arguments) -> {
			if (this.abandoned && method.getName().equals("clear")) {
				return null;
			}
			beforeCall(method.getName());
			try {
				return method.invoke(target, arguments);
			}
			catch (InvocationTargetException ex) {
				throw ex.getTargetException();
			}
		});
	}

	private void beforeCall(String method) {
		checkJoins();
		if (!NEUTRAL.contains(method)) {
			this.used = true;
			if (this.suspendedMode == null || !READING.matcher(method).matches()) {
				allowWrites();
			}
			else if (method.startsWith("create")) {
				// A query must see what has been changed under the lock
				checkChanges();
			}
		}
	}

	private void checkJoins() {
		if (this.pending != null && !this.joins.areAllReadOnly()) {
			allowWrites();
		}
	}

	private void checkChanges() {
		if (this.pending != null && !this.pending.isSameAs(findChanges())) {
			allowWrites();
		}
	}

	/** Runs after all before-commit callbacks, which may still change entities. */
	@Override
	public void beforeCompletion() {
		if (this.suspendedMode != null) {
			checkJoins();
			checkChanges();
		}
	}

	@Override
	public void afterCompletion(int status) {
		allowWrites();
	}

	private void suspendFlushing() {
		if (this.suspendedMode == null) {
			this.suspendedMode = this.session.getHibernateFlushMode();
			this.session.setHibernateFlushMode(FlushMode.MANUAL);
		}
	}

	private void allowWrites() {
		this.used = true;
		this.pending = null;
		if (this.suspendedMode != null) {
			this.session.setHibernateFlushMode(this.suspendedMode);
			this.suspendedMode = null;
		}
	}

	/**
	 * Hibernate and Spring both detach all entities on a rollback. So the connection
	 * rolls back, Hibernate commits nothing, and Spring's {@code clear} is ignored.
	 */
	@Override
	public void abandon(Runnable rollback) {
		checkChanges();
		if (this.used || !super.isTransactionActive()) {
			return;
		}
		try {
			suspendFlushing();
			rollback.run();
			this.session.getTransaction().commit();
			this.abandoned = true;
		}
		catch (RuntimeException ex) {
			logger.debug("The persistence context cannot be kept through the rollback", ex);
		}
		finally {
			allowWrites();
		}
	}

	@Override
	public void close() {
		bind(this.original);
	}

}
