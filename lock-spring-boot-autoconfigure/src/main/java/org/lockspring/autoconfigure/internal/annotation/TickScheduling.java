package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.cron.CronJob;
import org.lockspring.annotation.internal.cron.TickRules;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.internal.report.Reporter;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.SchedulingConfiguration;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/**
 * Spring's processor of {@code @Scheduled}, which makes a {@link CronJob} of each cron
 * task of a locked method. All other tasks reach the scheduler unchanged.
 */
public final class TickScheduling extends ScheduledAnnotationBeanPostProcessor {

	/** The name of the bean whose methods this thread is scheduling. */
	private static final ThreadLocal<@Nullable String> beanName = new ThreadLocal<>();

	/** Wraps the task of the method that this thread is scheduling. */
	private static final ThreadLocal<@Nullable UnaryOperator<CronTask>> wrapper = new ThreadLocal<>();

	@SuppressWarnings("NullAway.Init") // set before the first bean is processed
	private ConfigurableBeanFactory beans;

	public TickScheduling() {
		super(new ScheduledTaskRegistrar() {

			@Override
			public @Nullable ScheduledTask scheduleCronTask(CronTask task) {
				UnaryOperator<CronTask> job = wrapper.get();
				return super.scheduleCronTask((job != null) ? job.apply(task) : task);
			}

		});
	}

	/**
	 * Replace Spring's own processor if a bean definition has a locked cron method.
	 * Anybody else's processor stays.
	 */
	public static void install(ConfigurableListableBeanFactory beans) {
		// By type, because the bean's name differs between Spring 6 and 7
		for (String name : beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, false, false)) {
			if (beans instanceof BeanDefinitionRegistry registry && registry.containsBeanDefinition(name)
					&& registry.getBeanDefinition(name) instanceof AnnotatedBeanDefinition definition
					&& definition.getMetadata().getClassName().equals(SchedulingConfiguration.class.getName())
					&& BeanTypes.in(beans).anyMatch(TickScheduling::hasLockedCronMethod)) {
				RootBeanDefinition replacement = new RootBeanDefinition(TickScheduling.class);
				replacement.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
				registry.removeBeanDefinition(name);
				registry.registerBeanDefinition(name, replacement);
			}
		}
	}

	private static boolean hasLockedCronMethod(Class<?> type) {
		return LockDeclarations.mayContain(type)
				&& BeanTypes.cronMethods(type).anyMatch((method) -> !LockDeclarations.find(method, type).isEmpty());
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		super.setBeanFactory(beanFactory);
		this.beans = (ConfigurableBeanFactory) beanFactory;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		with(beanName, name, () -> super.postProcessAfterInitialization(bean, name));
		return bean;
	}

	@Override
	protected void processScheduled(Scheduled scheduled, Method method, Object bean) {
		Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
		String name = Objects.requireNonNull(beanName.get());
		UnaryOperator<CronTask> job = LockDeclarations.find(method, type).isEmpty() ? UnaryOperator.identity()
				: (task) -> CronJob.around(task, name, bean, method, () -> rules(method, type));
		with(wrapper, job, () -> super.processScheduled(scheduled, method, bean));
	}

	private TickRules rules(Method method, Class<?> type) {
		return new TickRules(
				this.beans.getBean(DistributedLockBeanPostProcessor.class).interceptor().methods().get(method, type),
				this.beans, this.beans.getBean(Reporter.class));
	}

	/** Spring calls a reactive method to schedule it, which can create further beans. */
	private static <T> void with(ThreadLocal<@Nullable T> variable, T value, Runnable task) {
		T outer = variable.get();
		variable.set(value);
		try {
			task.run();
		}
		finally {
			variable.set(outer);
		}
	}

}
