package org.lockspring.autoconfigure.internal.jdbc;

import java.util.Optional;

import javax.sql.DataSource;

import org.apache.commons.logging.LogFactory;
import org.lockspring.internal.Memo;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.ConnectionRules;
import org.lockspring.jdbc.internal.FencedBean;
import org.lockspring.jdbc.internal.FencedDataSource;
import org.lockspring.jdbc.internal.ReplicaReads;
import org.lockspring.jdbc.internal.fence.FencingGuards;
import org.lockspring.jdbc.internal.fence.WriteFence;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Puts a {@link FencedDataSource} behind each {@code DataSource} bean. */
@ConditionalOnClass(JdbcTemplate.class)
@EnableConfigurationProperties(DataSourceFencing.Settings.class)
public record DataSourceFencing(ConfigurableListableBeanFactory beanFactory,
		Environment environment) implements SmartInstantiationAwareBeanPostProcessor, AopInfrastructureBean {

	@Override
	public Class<?> determineBeanType(Class<?> type, String beanName) {
		return (DataSource.class.isAssignableFrom(type) && !type.isInterface() && FencedBeans.canProxy(type)
				&& !TransactionAwareDataSourceProxy.class.isAssignableFrom(type) && isEnabled())
						? FencedBeans.type(type, this.beanFactory.getBeanClassLoader()) : type;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		// The target of a scoped proxy is a bean too, which a refresh replaces
		if (!(bean instanceof DataSource dataSource) || bean instanceof ScopedObject || !isEnabled()) {
			return bean;
		}
		if (bean instanceof TransactionAwareDataSourceProxy aware) {
			// Transaction managers use its target
			Optional.ofNullable(aware.getTargetDataSource())
				.ifPresent((target) -> aware.setTargetDataSource(wrap(target, "")));
			return bean;
		}
		return wrap(dataSource,
				ScopedProxyUtils.isScopedTarget(beanName) ? ScopedProxyUtils.getOriginalBeanName(beanName) : beanName);
	}

	private DataSource wrap(DataSource target, String beanName) {
		if (target instanceof FencedBean || target instanceof FencedDataSource) {
			return target;
		}
		boolean requested = property().isPresent();
		FencedDataSource fenced = new FencedDataSource(target, requested, Memo.of(() -> rules(target, beanName)));
		try {
			if (FencedBeans.canProxy(target.getClass())) {
				return (DataSource) FencedBeans.create(fenced, this.beanFactory.getBeanClassLoader());
			}
		}
		catch (AopConfigException ex) {
			LogFactory.getLog(DataSourceFencing.class).debug("The DataSource cannot have a subclass", ex);
		}
		// Only an application that asks for it gives up the class of its bean
		return requested ? fenced : target;
	}

	private ConnectionRules rules(DataSource target, String beanName) {
		ConfigurableListableBeanFactory beans = this.beanFactory;
		// Later post-processors may have wrapped the bean again
		DataSource bean = (beans.containsSingleton(beanName) && beans.getBean(beanName) instanceof DataSource found)
				? found : target;
		return new WriteFence(bean, beans.getBean(TransactionFence.class), beans.getBean(FencingGuards.class),
				beans.getBean(ReplicaReads.class), beans.getBean(Reporter.class));
	}

	private boolean isEnabled() {
		return property().orElse(true) && Binder.get(this.environment).bind("lock.enabled", Boolean.class).orElse(true);
	}

	/** Bound by hand, because beans of properties are created after post-processors. */
	private Optional<Boolean> property() {
		return Binder.get(this.environment)
			.bind("lock.fencing.jdbc.auto-commit", Boolean.class)
			.map(Optional::of)
			.orElseGet(Optional::empty);
	}

	/**
	 * The property, for the metadata and the checks.
	 *
	 * @param autoCommit Whether to observe the connections of DataSource beans: to fence
	 * auto-commit statements and commits by hand, and to refuse queries on old snapshots.
	 * If set explicitly, a bean of a final class is replaced with a plain DataSource.
	 */
	@ConfigurationProperties("lock.fencing.jdbc")
	record Settings(@DefaultValue("true") boolean autoCommit) implements AopInfrastructureBean {

	}

}
