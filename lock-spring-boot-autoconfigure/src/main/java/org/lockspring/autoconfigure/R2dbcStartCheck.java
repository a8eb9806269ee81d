package org.lockspring.autoconfigure;

import java.util.List;
import java.util.stream.Stream;

import io.r2dbc.spi.ConnectionFactory;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.autoconfigure.internal.check.LockStartCheck;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.report.StartCheck;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.r2dbc.internal.R2dbcTables;
import org.lockspring.sql.LockTables;
import reactor.core.scheduler.Schedulers;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;

/** Checks that reactive transactions are fenced, and then prepares their table. */
record R2dbcStartCheck(ListableBeanFactory beans, Environment environment, Reporter reporter) implements StartCheck {

	private static final Log logger = LogFactory.getLog(LockR2dbcAutoConfiguration.class);

	@Override
	public void check(Mistakes mistakes) {
		// The table comes last, because a migration tool may expect an empty schema
		mistakes.ifNone(this::createTable);
		this.beans.getBeanProvider(LockDefinitionValidator.class).ifAvailable((locked) -> {
			List<String> methods = Stream
				.concat(locked.methods(LockMode.CORRECTNESS).stream(), locked.fencedMethods().stream())
				.distinct()
				.toList();
			if (methods.isEmpty()) {
				return;
			}
			List<FencingGuard> guards = this.beans.getBeanProvider(FencingGuard.class).stream().toList();
			boolean noOtherGuard = guards.stream().allMatch(R2dbcFencingGuard.class::isInstance);
			mistakes.check(() -> reportUnfenced(methods, noOtherGuard));
			if (noOtherGuard && !guards.isEmpty() && !LockStartCheck.fencesWithoutGuard(this.beans)) {
				mistakes.checkEach(locked.reactiveMethods(), this::requireTransaction);
			}
			mistakes.ifNone(() -> this.beans.getBeanProvider(R2dbcFencingGuard.class)
				.stream()
				.filter(R2dbcFencingGuard::supportsProbe)
				.forEach((guard) -> reportIfUnusable(guard, methods)));
		});
	}

	private void createTable() {
		if (this.beans.containsBean("distributedLockR2dbcFencingGuard") && Binder.get(this.environment)
			.bind("lock.tables.initialize", String.class)
			.orElseGet(() -> "")
			.strip()
			.equalsIgnoreCase("always")) {
			R2dbcTables.createFence(this.beans.getBean(ConnectionFactory.class), this.beans.getBean(LockTables.class));
		}
	}

	private void requireTransaction(LockedMethod method) {
		TransactionAttribute declared = new AnnotationTransactionAttributeSource(false)
			.getTransactionAttribute(method.method(), method.type());
		boolean transactional = declared != null && !List
			.of(TransactionDefinition.PROPAGATION_SUPPORTS, TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
					TransactionDefinition.PROPAGATION_NEVER)
			.contains(declared.getPropagationBehavior());
		if (!transactional && (method.hasTokens() || !method.senderLocks().isEmpty())) {
			this.reporter.refuse(Risk.UNUSED_TOKEN, method.toString(),
					"it has a fencing token, but no transaction. An R2DBC statement outside of one, such as a repository's save, "
							+ "commits by itself, so a holder that has stalled can still write",
					("Add @Transactional. If the method only reads, only calls @Transactional methods, or writes only through a "
							+ "TransactionalOperator, add '%s' to %s instead")
						.formatted(LockedMethod.name(method.method(), method.type()), Risk.UNUSED_TOKEN.property()));
		}
	}

	/** Ask in the background, because the database may not answer. */
	private static void reportIfUnusable(R2dbcFencingGuard guard, List<String> methods) {
		guard.verify()
			.subscribeOn(Schedulers.boundedElastic())
			.publishOn(Schedulers.boundedElastic())
			.subscribe(null, (ex) -> {
				if (ex instanceof LockUnavailableException unavailable && unavailable.isRetryable()) {
					logger.debug("The R2DBC database does not respond", ex);
				}
				else {
					logger.error("Every call of %s will fail. %s".formatted(methods, ex.getMessage()));
				}
			});
	}

	private void reportUnfenced(List<String> methods, boolean noOtherGuard) {
		// Otherwise, the methods may use another manager, or another guard
		boolean alone = noOtherGuard && this.beans.getBeanNamesForType(TransactionManager.class).length == 1;
		this.beans.getBeansOfType(ReactiveTransactionManager.class).forEach((name, manager) -> {
			if (!(manager instanceof FencedR2dbcTransactionManager)) {
				this.reporter.report(new Report(Risk.UNFENCED_REACTIVE_MANAGER,
						alone && manager instanceof R2dbcTransactionManager, methods.toString(),
						("these methods use locks with mode = CORRECTNESS, and the transactions of bean '%s' are "
								+ "not fenced: a holder that has stalled can still write there")
							.formatted(name),
						"If it is for R2DBC, let it extend FencedR2dbcTransactionManager")
					.named(name));
			}
		});
	}

}
