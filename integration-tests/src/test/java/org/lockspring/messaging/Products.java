package org.lockspring.messaging;

import javax.sql.DataSource;

import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;

/** The prices that the listeners of the guide change. */
final class Products {

	private final JdbcTemplate jdbc;

	Products(DataSource dataSource) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.jdbc.execute("CREATE TABLE IF NOT EXISTS product (id VARCHAR(20) PRIMARY KEY, price INT)");
		this.jdbc.update("DELETE FROM product");
		this.jdbc.update("INSERT INTO product VALUES ('pen', 0)");
	}

	int price() {
		return this.jdbc.queryForObject("SELECT price FROM product WHERE id = 'pen'", Integer.class);
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ AopAutoConfiguration.class, DataSourceAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
			TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockFencingAutoConfiguration.class,
			LockHttpAutoConfiguration.class, LockAnnotationAutoConfiguration.class })
	static class Application {

	}

}
