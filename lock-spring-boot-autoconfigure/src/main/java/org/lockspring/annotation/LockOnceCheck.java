package org.lockspring.annotation;

import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockBackends;
import org.lockspring.once.LockRuns;
import org.springframework.beans.factory.BeanFactory;

/**
 * Stops the application at startup if it cannot ensure that the work of a method is done
 * once. Begins to report missed runs of scheduled methods.
 */
final class LockOnceCheck {

	private static final Log logger = LogFactory.getLog(LockOnceCheck.class);

	private LockOnceCheck() {
	}

	static void check(BeanFactory beanFactory, Stream<LockedMethod> methods) {
		methods.filter(LockedMethod::isOnce).forEach((method) -> {
			PlannedLock lock = method.locks().get(0);
			LockRuns runs = beanFactory.getBeanProvider(LockRuns.class).getIfAvailable();
			if (runs == null) {
				throw method.refuse("its work is done once ('once'), and there is no database that remembers this",
						"Add spring-boot-starter-jdbc and spring.datasource.*. Of several DataSource beans, mark one as "
								+ "@Primary, or name it in lock.fencing.jdbc.data-source");
			}
			if (lock.repeatFailed()) {
				runs.validate(method.method(), method.type());
			}
			else if (beanFactory.getBean(LockBackends.class).transactions() != null) {
				throw method.refuse(
						"its work is not repeated after a failure (repeatFailed), which must be remembered before its "
								+ "transaction begins, but that transaction has the lock (lock.correctness.backend)",
						"Set the property to another backend than 'transaction', or remove repeatFailed = false");
			}
			requireTable(method, runs);
			if (lock.once() != null && lock.once().isScheduled() && lock.key().expression() == null) {
				runs.watch(lock.request().key(), lock.once());
			}
		});
	}

	/** A database that does not respond does not stop the application. */
	private static void requireTable(LockedMethod method, LockRuns runs) {
		try {
			runs.list(0);
		}
		catch (InvalidLockDefinitionException ex) {
			throw ex;
		}
		catch (RuntimeException ex) {
			if (ex instanceof LockUnavailableException unavailable && !unavailable.isRetryable()) {
				throw method.refuse("its work is done once ('once'), and no table remembers this",
						String.valueOf(ex.getMessage()));
			}
			logger.debug("The database of the table lock_run does not respond", ex);
		}
	}

}
