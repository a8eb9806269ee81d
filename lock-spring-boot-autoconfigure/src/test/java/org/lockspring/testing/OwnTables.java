package org.lockspring.testing;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.util.List;

import javax.sql.DataSource;

import org.lockspring.sql.LockTables;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Lets an application create only some of the tables, as a migration would, in each of
 * its {@link DataSource} beans. The library creates none.
 *
 * @param tables any of {@code lock}, {@code fence} and {@code run}
 */
public record OwnTables(List<String> tables)
		implements
			ApplicationContextInitializer<ConfigurableApplicationContext>,
			BeanPostProcessor {

	public static OwnTables only(String... tables) {
		return new OwnTables(List.of(tables));
	}

	@Override
	public void initialize(ConfigurableApplicationContext context) {
		TestPropertyValues.of("lock.tables.initialize=never").applyTo(context);
		context.getBeanFactory().addBeanPostProcessor(this);
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		if (bean instanceof DataSource database) {
			JdbcTemplate jdbc = new JdbcTemplate(database);
			this.tables.forEach((table) -> jdbc.execute(jdbc.execute((Connection connection) -> {
				DatabaseMetaData product = connection.getMetaData();
				return LockTables.DEFAULT.in(product.getDatabaseProductName(), product.getDatabaseProductVersion())
					.createStatement(table);
			})));
		}
		return bean;
	}

}
