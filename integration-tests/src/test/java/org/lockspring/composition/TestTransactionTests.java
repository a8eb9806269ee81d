package org.lockspring.composition;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** An application's test whose own transaction surrounds the locks. */
@Tag("slow")
@UsesServer("h2")
@SpringJUnitConfig
@TestPropertySource(properties = { "lock.ttl=1h", "spring.datasource.generate-unique-name=true", "lock.on-mistake=fail",
		"lock.efficiency.backend=memory", "lock.correctness.backend=memory" })
@DirtiesContext
class TestTransactionTests {

	@Test
	@Transactional
	void onlyATransactionOfTheApplicationIsReported(ApplicationContext context) {
		Wallets wallets = context.getBean(Wallets.class);
		wallets.inTransaction(() -> wallets.add(1));
		assertThat(Wallets.reports(context)).isEmpty();

		TransactionTemplate own = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
		own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		own.executeWithoutResult((status) -> context.getBean(LockTemplate.class).execute("other", (lease) -> true));
		assertThat(Wallets.reports(context)).singleElement().asString().contains("lock-inside-transaction");
	}

	@Configuration(proxyBeanMethods = false)
	@Import(Wallets.class)
	@ImportAutoConfiguration({ AopAutoConfiguration.class, DataSourceAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
			TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
			LockFencingAutoConfiguration.class })
	static class Application {

	}

}
