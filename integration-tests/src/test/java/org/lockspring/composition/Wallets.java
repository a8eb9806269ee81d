package org.lockspring.composition;

import java.util.List;
import java.util.function.Supplier;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** An application with one wallet of 100 in H2. Its methods run what a test passes. */
class Wallets {

	static final String KEY = "wallet";

	static final AutoConfigurations CONFIGURATION = AutoConfigurations.of(AopAutoConfiguration.class,
			PropertyPlaceholderAutoConfiguration.class, DataSourceAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
			TransactionAutoConfiguration.class, LocalLockAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class);

	@Autowired
	private JdbcTemplate jdbc;

	/** Return an application with a backend for CORRECTNESS, and with further beans. */
	static ApplicationContextRunner application(String backend, Class<?>... beans) {
		return new ApplicationContextRunner().withConfiguration(CONFIGURATION)
			.withPropertyValues(LongTtl.PROPERTY, "spring.datasource.generate-unique-name=true",
					"lock.efficiency.backend=memory", "lock.correctness.backend=" + backend)
			.withUserConfiguration(Wallets.class)
			.withUserConfiguration(beans);
	}

	/** Return an application without any property of the library. */
	static ApplicationContextRunner withDefaults(Class<?>... beans) {
		return new ApplicationContextRunner().withConfiguration(CONFIGURATION)
			.withPropertyValues("spring.application.name=wallets", "spring.datasource.generate-unique-name=true")
			.withUserConfiguration(Wallets.class)
			.withUserConfiguration(beans);
	}

	@Autowired
	void open(JdbcTemplate database) {
		database.execute("CREATE TABLE IF NOT EXISTS wallet AS SELECT 100 AS balance");
	}

	int balance() {
		return this.jdbc.queryForObject("SELECT balance FROM wallet", Integer.class);
	}

	/** Return the statements of the mistakes, and of those that are only suspected. */
	static List<String> reports(BeanFactory application) {
		return LockMistakes.of(application)
			.listWithSuspected()
			.stream()
			.map((mistake) -> mistake.statement() + ". " + mistake.remedy())
			.toList();
	}

	/** Read the balance, run something, and write the sum. */
	void add(int amount, Runnable meanwhile) {
		int before = balance();
		meanwhile.run();
		this.jdbc.update("UPDATE wallet SET balance = ?", before + amount);
	}

	void add(int amount) {
		add(amount, () -> {
		});
	}

	@Transactional
	@DistributedLock(key = KEY, mode = LockMode.CORRECTNESS)
	void inTransaction(Runnable work) {
		work.run();
	}

	@Transactional(readOnly = true)
	<T> T reading(Supplier<T> work) {
		return work.get();
	}

	@DistributedLock(key = KEY, mode = LockMode.CORRECTNESS)
	void withoutTransaction(Runnable work) {
		work.run();
	}

}
