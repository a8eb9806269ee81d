package org.lockspring.autoconfigure.internal.jdbc;

import java.util.List;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.FencedDataSource;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/** Wraps the guarded data source, so that its auto-commit statements are fenced. */
@ConditionalOnClass(JdbcTemplate.class)
@EnableConfigurationProperties(AutoCommitFencing.Settings.class)
public record AutoCommitFencing(ConfigurableListableBeanFactory beanFactory, Environment environment,
		Reporter reporter) implements BeanPostProcessor, AopInfrastructureBean {

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof DataSource dataSource
				&& Binder.get(this.environment).bindOrCreate("lock.fencing.jdbc", Settings.class).autoCommit()
				&& isGuarded(beanName)) {
			SingletonSupplier<TransactionFence> fence = SingletonSupplier
				.of(() -> this.beanFactory.getBean(TransactionFence.class));
			FencedDataSource fenced = new FencedDataSource(dataSource, (manager) -> fence.obtain().register(manager),
					this.reporter);
			fenced.setBeanFactory(this.beanFactory);
			return fenced;
		}
		return bean;
	}

	private boolean isGuarded(String beanName) {
		String named = Binder.get(this.environment).bind("lock.fencing.jdbc.data-source", String.class).orElse("");
		if (StringUtils.hasText(named)) {
			return beanName.equals(named) || List.of(this.beanFactory.getAliases(beanName)).contains(named);
		}
		// The bean is still being created, so it cannot be resolved by its type
		return this.beanFactory.containsBeanDefinition(beanName)
				&& Stream.of(this.beanFactory.getBeanNamesForType(DataSource.class, true, false))
					.allMatch((other) -> other.equals(beanName) || precedence(other) < precedence(beanName));
	}

	private int precedence(String beanName) {
		if (!this.beanFactory.containsBeanDefinition(beanName)
				|| !(this.beanFactory.getMergedBeanDefinition(beanName) instanceof AbstractBeanDefinition definition)) {
			return 0;
		}
		if (definition.isPrimary()) {
			return 1;
		}
		return (definition.isAutowireCandidate() && definition.isDefaultCandidate() && !definition.isFallback()) ? 0
				: -1;
	}

	/**
	 * Bound by hand, because beans of properties are created after post-processors.
	 *
	 * @param autoCommit Whether to fence auto-commit statements under a CORRECTNESS lock.
	 * Wraps the guarded DataSource bean, which can then be injected only as a DataSource.
	 */
	@ConfigurationProperties("lock.fencing.jdbc")
	record Settings(boolean autoCommit) implements AopInfrastructureBean {
	}

}
