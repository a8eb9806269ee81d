package org.lockspring.jdbc.internal.transaction;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.backend.TransactionLocks.Section;
import org.lockspring.backend.internal.CallerContext;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.TrailingWrites;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.internal.SessionTenant;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Begins the transaction that a method declares before the method is called. The method
 * then joins it.
 */
final class DeclaredTransactions extends TransactionAspectSupport {

	/** The method of code that declares no transaction. */
	private static final Call UNDECLARED = new Call(ClassUtils.getMethod(Section.class, "run", List.class),
			Section.class);

	static final String MANAGER_REMEDY = "Declare a JdbcTransactionManager or JpaTransactionManager bean for the database: "
			+ "Spring Boot configures none beside another manager. Mark it as @Primary, or name it in @Transactional";

	private static final String PLAIN_REMEDY = "Declare a plain @Transactional, or move the lock to a method with one";

	private static final Pattern WITHOUT_JDBC = Pattern
		.compile("org[.]springframework[.](kafka|amqp|jms|batch|data[.](mongodb|neo4j|couchbase))[.]");

	private final DataSource dataSource;

	private final LockTables tables;

	private final String purpose;

	private final Reporter reporter;

	private final SingletonSupplier<List<CallerContext>> contexts;

	private final SingletonSupplier<Optional<TransactionAttributeSource>> declarations;

	private final SingletonSupplier<Optional<JoiningMethods>> joining;

	private final SingletonSupplier<SessionTenant.Finder> sessions;

	/**
	 * Create an instance.
	 * @param purpose what the transactions are for, a clause for exception messages
	 */
	DeclaredTransactions(DataSource dataSource, LockTables tables, BeanFactory beanFactory, String purpose,
			Reporter reporter) {
		this.reporter = reporter;
		this.tables = tables;
		this.dataSource = dataSource;
		this.purpose = purpose;
		setBeanFactory(beanFactory);
		this.contexts = SingletonSupplier.of(() -> beanFactory.getBeanProvider(CallerContext.class).stream().toList());
		this.declarations = SingletonSupplier.of(() -> Optional
			.ofNullable(beanFactory.getBeanProvider(TransactionAttributeSource.class).getIfAvailable()));
		this.joining = SingletonSupplier
			.of(() -> Optional.ofNullable(beanFactory.getBeanProvider(JoiningMethods.class).getIfAvailable()));
		this.sessions = SingletonSupplier
			.of(() -> beanFactory.getBeanProvider(SessionTenant.Finder.class).getIfAvailable(() -> List::of));
		setTransactionAttributeSource((method, type) -> attribute(new Call(method, Objects.requireNonNull(type)),
				OpenTransaction.hasCompleted(dataSource)));
	}

	/** Return the transaction that a method declares; {@code null} if it has none. */
	@Nullable TransactionAttribute declared(Call call) {
		TransactionAttributeSource source = this.declarations.obtain().orElse(null);
		return (source != null) ? source.getTransactionAttribute(call.method(), call.type()) : null;
	}

	/** Return whether a method declares {@code NOT_SUPPORTED} or {@code NEVER}. */
	boolean isDeclaredNone(Call call) {
		return EarlyTransaction.isNone(declared(call));
	}

	/** Return the tenant of the transaction that the thread has just begun. */
	RunTenant tenant() {
		return RunTenant.of(this.dataSource, this.sessions.obtain());
	}

	private EarlyTransaction attribute(Call call, boolean afterCompletion) {
		TransactionAttribute declared = declared(call);
		if (declared != null && EarlyTransaction.isNone(declared)) {
			// The transactions around such a method share only its manager
			DefaultTransactionAttribute ordinary = new DefaultTransactionAttribute();
			ordinary.setQualifier(declared.getQualifier());
			declared = ordinary;
		}
		// All callbacks share one method, but an inner one is another call
		return new EarlyTransaction(call, declared,
				call.equals(UNDECLARED) ? null : JoiningInterceptor.begunFor(call.method(), call.type()),
				afterCompletion);
	}

	/**
	 * Run a critical section in the transaction that a method declares, or in an ordinary
	 * one.
	 * @param locks acquires the locks in the same transaction
	 */
	@SuppressWarnings({ "unchecked", "NullAway" }) // returns what the section returns
	<T extends @Nullable Object> T run(@Nullable Call call, Supplier<List<FencingToken>> locks, Section<T> section)
			throws Throwable {
		Call declaring = (call != null) ? call : UNDECLARED;
		if (call != null && isDeclaredNew(call) && !joins(call).orElse(false)) {
			throw secondTransaction(call);
		}
		TrailingWrites.end(this.dataSource, this.tables);
		List<CallerContext.Scope> scopes = new ArrayList<>();
		try {
			this.contexts.obtain().forEach((context) -> scopes.addAll(context.protect()));
			return (T) invokeWithinTransaction(declaring.method(), declaring.type(),
					() -> lockAndRun(declaring, scopes, locks, section));
		}
		finally {
			scopes.forEach(CallerContext.Scope::close);
		}
	}

	/** Return whether a method declares {@code REQUIRES_NEW}. */
	boolean isDeclaredNew(Call call) {
		return attribute(call, false).isDeclaredNew();
	}

	@Nullable TransactionManager manager(Call call) {
		return determineTransactionManager(attribute(call, false), call.type());
	}

	private Optional<Boolean> joins(Call call) {
		return this.joining.obtain().flatMap((methods) -> methods.joins(call.type()));
	}

	private InvalidLockDefinitionException secondTransaction(Call call) {
		return new InvalidLockDefinitionException(describe(call),
				this.purpose + ", but REQUIRES_NEW begins a second transaction, because the lock and the transaction "
						+ "are not in one proxy that the library can change",
				"Let one proxy that is not frozen apply both, without AspectJ weaving. Or declare a plain "
						+ "@Transactional, or move the lock to a method with one");
	}

	static String describe(Call call) {
		return ClassUtils.getShortName(call.type()) + "#" + call.method().getName();
	}

	private <T extends @Nullable Object> T lockAndRun(Call call, List<CallerContext.Scope> scopes,
			Supplier<List<FencingToken>> locks, Section<T> section) throws Throwable {
		EarlyTransaction transaction = Objects.requireNonNull(JoiningInterceptor.begunFor(call.method(), call.type()));
		TransactionStatus status = currentTransactionStatus();
		try {
			List<FencingToken> tokens = locks.get();
			scopes.forEach(CallerContext.Scope::locked);
			return section.run(tokens);
		}
		catch (Throwable ex) {
			transaction.failed(ex, status);
			if (status.isNewTransaction() && transaction.refusal(ex) != null) {
				scopes.forEach((scope) -> scope.abandon(this::rollBackConnection));
			}
			throw ex;
		}
		finally {
			if (transaction.isRollbackRequested()) {
				status.setRollbackOnly();
			}
		}
	}

	/** Return idle connections to the pool, and tell whether the thread has none left. */
	boolean returnConnections() {
		return this.contexts.obtain().stream().allMatch(CallerContext::returnConnection);
	}

	private void rollBackConnection() {
		try {
			OpenTransaction.connection(this.dataSource).rollback();
		}
		catch (SQLException ex) {
			throw new UncategorizedSQLException("Roll back a transaction without its locks", null, ex);
		}
	}

	/** Refuse a method that runs outside of transactions. */
	void requireTransaction(Call call) {
		if (isDeclaredNone(call)) {
			throw new InvalidLockDefinitionException(describe(call),
					this.purpose + ", but it runs outside of transactions", PLAIN_REMEDY);
		}
	}

	/** Refuse such a method unless the library can skip its transaction advice. */
	void requireNoScope(Call call) {
		if (!joins(call).orElse(false)) {
			throw emptyScope(call);
		}
	}

	private static InvalidLockDefinitionException emptyScope(Call call) {
		return new InvalidLockDefinitionException(describe(call),
				"it has 'once' and runs outside of transactions, but Spring would keep its first connection and tenant, "
						+ "because the lock and the transaction are not in one proxy that the library can change",
				"Let one proxy that is not frozen apply both, without AspectJ weaving. Or declare a plain "
						+ "@Transactional, and commit each step with REQUIRES_NEW");
	}

	/**
	 * Check that the transaction of a method can write rows, and that the method joins
	 * it.
	 * @throws InvalidLockDefinitionException if it cannot
	 */
	void validate(Call call) {
		TransactionAttribute attribute = attribute(call, false);
		String method = describe(call);
		if (attribute.isReadOnly()) {
			throw new InvalidLockDefinitionException(method,
					this.purpose + ", but a read-only transaction cannot write a row", PLAIN_REMEDY);
		}
		// A bean that is created later is checked when it is called
		if (isDeclaredNew(call) && !joins(call).orElse(true)) {
			throw secondTransaction(call);
		}
		if (isDeclaredNone(call) && !joins(call).orElse(true)) {
			throw emptyScope(call);
		}
		String unfit = describeUnfitManager(attribute, call);
		if (unfit != null) {
			this.reporter.refuse(Risk.UNFIT_TRANSACTION_MANAGER, method,
					this.purpose + ", but " + unfit + ", so its calls fail", MANAGER_REMEDY);
		}
	}

	/** Only a call can show whether an unknown manager begins a JDBC transaction. */
	private @Nullable String describeUnfitManager(TransactionAttribute attribute, Call call) {
		TransactionManager manager;
		try {
			manager = Objects.requireNonNull(determineTransactionManager(attribute, call.type()));
		}
		catch (NoSuchBeanDefinitionException ex) {
			return "there is no transaction manager for it, or more than one";
		}

		boolean unfit = !(manager instanceof PlatformTransactionManager)
				|| (manager instanceof AbstractPlatformTransactionManager known && !AopUtils.isAopProxy(known) && known
					.getTransactionSynchronization() == AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER)
				|| WITHOUT_JDBC.matcher(manager.getClass().getName()).lookingAt();
		return unfit ? "its " + ClassUtils.getShortName(manager.getClass())
				+ " begins no JDBC transaction that the library can join" : null;
	}

}
