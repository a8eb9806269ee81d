package org.lockspring.autoconfigure.internal.jdbc;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.autoconfigure.internal.jdbc.ReplacedDataSourceFailureAnalyzer.Replacement;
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
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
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
public final class DataSourceFencing implements SmartInstantiationAwareBeanPostProcessor, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(DataSourceFencing.class);

	private final ConfigurableListableBeanFactory beanFactory;

	private final Environment environment;

	/**
	 * The beans whose proxy a circular reference has needed before they were complete.
	 */
	private final Set<String> early = ConcurrentHashMap.newKeySet();

	public DataSourceFencing(ConfigurableListableBeanFactory beanFactory, Environment environment) {
		this.beanFactory = beanFactory;
		this.environment = environment;
	}

	@Override
	public Class<?> determineBeanType(Class<?> type, String beanName) {
		if (!DataSource.class.isAssignableFrom(type) || type.isInterface()
				|| TransactionAwareDataSourceProxy.class.isAssignableFrom(type) || !isEnabled()) {
			return type;
		}
		boolean subclass = FencedBeans.canSubclass(type);
		return (subclass || mayReplace()) ? FencedBeans.type(type, subclass, this.beanFactory.getBeanClassLoader())
				: type;
	}

	@Override
	public boolean postProcessAfterInstantiation(Object bean, String beanName) {
		this.early.remove(beanName); // from an earlier attempt that failed
		return true;
	}

	@Override
	public Object getEarlyBeanReference(Object bean, String beanName) {
		// That proxy stays the bean, and may not have its target yet
		Object reference = (bean instanceof TransactionAwareDataSourceProxy) ? bean : fence(bean, beanName);
		if (isFenced(reference)) {
			this.early.add(beanName);
		}
		return reference;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		// The bean factory itself exposes the early reference
		return this.early.remove(beanName) ? bean : fence(bean, beanName);
	}

	private Object fence(Object bean, String beanName) {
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

	private static boolean isFenced(Object bean) {
		return bean instanceof FencedBean || bean instanceof FencedDataSource;
	}

	private DataSource wrap(DataSource target, String beanName) {
		if (isFenced(target)) {
			return target;
		}
		FencedDataSource fenced = new FencedDataSource(target, property().isPresent(),
				Memo.of(() -> rules(target, beanName)));
		try {
			if (FencedBeans.canSubclass(target.getClass())) {
				return FencedBeans.create(fenced, true, this.beanFactory.getBeanClassLoader());
			}
		}
		catch (AopConfigException ex) {
			logger.debug("The DataSource cannot have a subclass", ex);
		}
		return mayReplace() ? replace(fenced, beanName) : target;
	}

	/** An application without locks keeps the class of its bean. */
	private boolean mayReplace() {
		return property().isPresent() || LockUsers.existIn(this.beanFactory);
	}

	private DataSource replace(FencedDataSource fenced, String beanName) {
		DataSource replacement = fenced;
		try {
			replacement = FencedBeans.create(fenced, false, this.beanFactory.getBeanClassLoader());
		}
		catch (IllegalArgumentException | Error ex) {
			// They are private to different packages, or unknown to a native image
			logger.debug("The DataSource cannot keep its interfaces", ex);
		}
		if (this.beanFactory.containsBeanDefinition(beanName)) {
			Class<?> original = fenced.getWrappedObject().getClass();
			this.beanFactory.getBeanDefinition(beanName)
				.setAttribute(Replacement.ATTRIBUTE, new Replacement(beanName, original, replacement.getClass()));
			// Otherwise, Spring would silently ignore an @EventListener of the class
			this.beanFactory.getMergedBeanDefinition(beanName)
				.setAttribute(AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE, original);
		}
		return replacement;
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
	 * A bean of a final class keeps only its interfaces if a bean takes locks, or if this
	 * is set explicitly.
	 */
	@ConfigurationProperties("lock.fencing.jdbc")
	record Settings(@DefaultValue("true") boolean autoCommit) implements AopInfrastructureBean {

	}

}
