package org.lockspring.laws;

import java.sql.Connection;
import java.sql.SQLTransactionRollbackException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInterceptor;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockOperations;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** A running application in which a request can find its lock free, busy or done. */
final class RequestApplication implements AutoCloseable {

	private final AtomicBoolean conflict = new AtomicBoolean();

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private final boolean jpa;

	RequestApplication(Database database, String backend, boolean jpa) {
		this.jpa = jpa;
		TestPropertyValues.of(database.create())
			.and("lock.correctness.backend=" + backend, "lock.efficiency.backend=memory", "lock.wait-time=0",
					"lock.intended.shared-pool=jdbc",
					// These methods are the same work, so that a program can choose any
					// of them
					"lock.intended.shared-once-key=RequestHandlers*#once*", "spring.jpa.hibernate.ddl-auto=create-only",
					"spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED")
			.applyTo(this.context);
		this.context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {
			@Override
			public Object postProcessAfterInitialization(Object bean, String name) {
				return (bean instanceof DataSource) ? withConflicts(bean, DataSource.class) : bean;
			}
		});
		this.context.registerBean("IMPLICIT", RequestHandlers.class);
		this.context.registerBean("REQUIRED", RequestHandlers.Required.class);
		this.context.registerBean("NESTED", RequestHandlers.Nested.class);
		if (jpa) {
			this.context.register(RequestModel.class);
		}
		this.context.register(Configurations
			.getClasses(AutoConfigurations.of(DataSourceAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
					jpa ? HibernateJpaAutoConfiguration.class : DataSourceTransactionManagerAutoConfiguration.class,
					TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockFencingAutoConfiguration.class,
					LockAnnotationAutoConfiguration.class)));
		this.context.refresh();
		bean(JdbcTemplate.class).execute("CREATE TABLE request_log (line INT)");
	}

	private Object withConflicts(Object target, Class<?> type) {
		ProxyFactory proxy = new ProxyFactory(type, (MethodInterceptor) (call) -> {
			if (call.getMethod().getName().equals("prepareStatement")
					&& call.getArguments()[0].toString()
						.matches("(?s).*(INTO lock_|FROM lock_entry.* FOR (NO KEY )?UPDATE).*")
					&& !call.getArguments()[0].toString().contains("lock_fence")
					&& TransactionSynchronizationManager.isActualTransactionActive()
					&& this.conflict.getAndSet(false)) {
				throw new SQLTransactionRollbackException("Serialization failure", "40001", 40001);
			}
			Object result = call.proceed();
			return call.getMethod().getName().equals("getConnection") ? withConflicts(result, Connection.class)
					: result;
		});
		proxy.setTarget(target);
		return proxy.getProxy();
	}

	<T> T bean(Class<T> type) {
		return this.context.getBean(type);
	}

	RequestHandlers handlers(String declaration) {
		return this.context.getBean(declaration, RequestHandlers.class);
	}

	/** Make a request whose first attempt to lock has a serialization failure. */
	<T> T withConflict(Supplier<T> request) {
		this.conflict.set(true);
		T result = request.get();
		assertThat(this.conflict).as("conflict is left over").isFalse();
		return result;
	}

	/** Make a request while another thread holds its lock. */
	<T> T whileHeld(LockRequest lock, Supplier<T> request) {
		return bean(LockOperations.class).execute(lock,
				(lease) -> CompletableFuture.supplyAsync(request, (task) -> new Thread(task).start()).join());
	}

	void reset() {
		JdbcTemplate jdbc = bean(JdbcTemplate.class);
		bean(TransactionTemplate.class).executeWithoutResult((status) -> {
			jdbc.update("DELETE FROM request_log");
			if (this.jpa) {
				jdbc.batchUpdate("DELETE FROM request_tag", "DELETE FROM request_remark", "DELETE FROM request_profile",
						"INSERT INTO request_profile (id, score, zip) VALUES (1, 0, 0), (2, 0, 0)",
						"INSERT INTO request_remark (id, stars, profile_id) VALUES (-1, 0, 1)");
			}
		});
	}

	List<String> rows() {
		return Stream
			.of("line FROM request_log", "id, score, zip FROM request_profile", "tags FROM request_tag",
					"stars FROM request_remark")
			.limit(this.jpa ? 4 : 1)
			.map((query) -> bean(JdbcTemplate.class).queryForList("SELECT " + query + " ORDER BY 1").toString())
			.toList();
	}

	@Override
	public void close() {
		this.context.close();
	}

}
