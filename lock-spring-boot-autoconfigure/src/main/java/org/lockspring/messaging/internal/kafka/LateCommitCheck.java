package org.lockspring.messaging.internal.kafka;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.once.internal.RunScope;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Watches one producer for records that a {@code once} method sends in a Kafka
 * transaction that commits after the database.
 */
public final class LateCommitCheck implements MethodInterceptor {

	private final ProducerFactory<?, ?> factory;

	private final Reporter reporter;

	/** Whether the transaction has begun inside another one, and so commits first. */
	private volatile boolean nested;

	private LateCommitCheck(ProducerFactory<?, ?> factory, Reporter reporter) {
		this.factory = factory;
		this.reporter = reporter;
	}

	/** Watch the producers that a factory creates from now on. */
	@SuppressWarnings("unchecked")
	public static <K, V> void addTo(ProducerFactory<K, V> factory, Reporter reporter) {
		if (factory.transactionCapable()) {
			factory.addPostProcessor((producer) -> {
				ProxyFactory proxy = new ProxyFactory(Producer.class, new LateCommitCheck(factory, reporter));
				proxy.setTarget(producer);
				return (Producer<K, V>) proxy.getProxy(Producer.class.getClassLoader());
			});
		}
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		String operation = invocation.getMethod().getName();
		Object method = RunScope.current().method();
		if (operation.equals("beginTransaction")) {
			this.nested = TransactionSynchronizationManager.hasResource(this.factory);
		}
		else if (operation.equals("send") && method != null && !this.nested
				&& TransactionSynchronizationManager.hasResource(this.factory)) {
			LateSend send = new LateSend(method, this.reporter);
			if (TransactionSynchronizationManager.isSynchronizationActive()) {
				TransactionSynchronizationManager.registerSynchronization(send);
			}
			else {
				send.report(false);
			}
		}
		return invocation.proceed();
	}

	/**
	 * Refuses the commit of the database. The method could catch an exception of the
	 * send, and would then lose the record for certain.
	 */
	private record LateSend(Object method, Reporter reporter) implements TransactionSynchronization {

		@Override
		public void beforeCommit(boolean readOnly) {
			report(this.reporter.isFailing());
		}

		/** A record that a callback of the commit sends comes too late for a refusal. */
		@Override
		public void afterCompletion(int status) {
			if (status == STATUS_COMMITTED) {
				report(false);
			}
		}

		void report(boolean fail) {
			this.reporter.report(new Report(Risk.LATE_KAFKA_COMMIT, true, this.method + " once",
					"it sends a record in a Kafka transaction that commits after the database. If that commit fails, "
							+ "the record is lost, because the next call is skipped as a duplicate",
					"Write the record to an outbox table. Or send it with kafka.executeInTransaction((operations) -> "
							+ "operations.send(...)), which commits first and may therefore send it twice"),
					fail);
		}

	}

}
