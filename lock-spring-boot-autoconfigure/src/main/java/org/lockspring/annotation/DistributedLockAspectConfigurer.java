package org.lockspring.annotation;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.AdviceMode;

/**
 * Connects {@link DistributedLockAspect} to an application context.
 *
 * @since 0.1.0
 * @deprecated in favor of a {@link DistributedLockBeanPostProcessor} with
 * {@link AdviceMode#ASPECTJ}
 */
@Deprecated(since = "0.1.0")
public final class DistributedLockAspectConfigurer implements BeanFactoryPostProcessor, DisposableBean {

	private final DistributedLockBeanPostProcessor postProcessor = new DistributedLockBeanPostProcessor(
			AdviceMode.ASPECTJ);

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		this.postProcessor.setBeanFactory(beanFactory);
	}

	@Override
	public void destroy() {
		this.postProcessor.destroy();
	}

	DistributedLockBeanPostProcessor postProcessor() {
		return this.postProcessor;
	}

}
