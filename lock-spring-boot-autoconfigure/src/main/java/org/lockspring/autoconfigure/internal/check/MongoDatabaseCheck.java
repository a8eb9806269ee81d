package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.stream.Stream;

import com.mongodb.client.MongoClient;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockMode;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.report.StartCheck;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.MongoTemplate;

/**
 * Reports locks in a database that the application has not chosen. If it declares its own
 * client or template, Spring Boot still adds a factory, for the database {@code test}. A
 * warning, because the application may have a cluster to itself.
 *
 * @param named whether a property of Spring Boot names a database
 */
public record MongoDatabaseCheck(ConfigurableListableBeanFactory beanFactory, boolean named,
		Reporter reporter) implements StartCheck {

	private static final Log logger = LogFactory.getLog(MongoDatabaseCheck.class);

	private static final String BACKEND = "distributedLockMongoBackend";

	@Override
	public void check(Mistakes mistakes) {
		try {
			if (isUsed()) {
				check(this.beanFactory.getBean(MongoDatabaseFactory.class));
			}
		}

		catch (RuntimeException ex) {
			logger.debug("The MongoDB database of the locks is not checked: it depends on "
					+ "the tenant, or a lazy bean cannot be created", ex);
		}
	}

	private boolean isUsed() {
		if (!this.beanFactory.containsBean(BACKEND)) {
			return false;
		}
		LockBackends backends = this.beanFactory.getBean(LockBackends.class);
		return Stream.of(LockMode.values()).map(backends::get).anyMatch(this.beanFactory.getBean(BACKEND)::equals);
	}

	private void check(MongoDatabaseFactory factory) {
		String locks = factory.getMongoDatabase().getName();
		List<String> data = this.beanFactory.getBeanProvider(MongoTemplate.class)
			.stream()
			.map((template) -> template.getMongoDatabaseFactory().getMongoDatabase().getName())
			.distinct()
			.toList();
		if (!data.isEmpty() && !data.contains(locks)) {
			report(locks, "the application's data is in " + String.join(" and ", data));
		}
		else if (!this.named && locks.equals("test") && isOwn(MongoClient.class)
				&& !isOwn(MongoDatabaseFactory.class)) {
			report(locks, "the application has its own MongoClient, and names no database for it");
		}
	}

	private boolean isOwn(Class<?> type) {
		return Stream.of(this.beanFactory.getBeanNamesForType(type))
			.anyMatch((name) -> !String.valueOf(this.beanFactory.getMergedBeanDefinition(name).getFactoryBeanName())
				.startsWith("org.springframework.boot."));
	}

	private void report(String database, String reason) {
		this.reporter.report(new Report(Risk.FOREIGN_DATABASE, false, "The backend 'mongodb'",
				("its locks are in the database '%s', although %s. Every deployment on this cluster may have its "
						+ "locks there, so staging can block production")
					.formatted(database, reason),
				"Declare a MongoDatabaseFactory bean for your own database. Stop all instances for that change, because "
						+ "locks in two databases do not exclude each other")
			.named(database));
	}

}
