package org.lockspring.autoconfigure.internal.check;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import org.lockspring.LockMode;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.core.LockOperations;
import org.lockspring.core.internal.hook.LockAdapter;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;

/** What is known at startup to acquire locks: annotated methods, and adapters in use. */
record LockUsers(ListableBeanFactory beanFactory) {

	private static final String TEMPLATE = "distributedLockTemplate";

	/**
	 * A bean of {@code @EnableSchedulerLock}, which looks its provider up at each call.
	 */
	private static final String SCHEDULER_LOCKS = "net.javacrumbs.shedlock.spring.ExtendedLockConfigurationExtractor";

	/** Return the methods and the adapters that use a mode, for messages. */
	List<String> of(LockMode mode) {
		return Stream
			.concat(this.beanFactory.getBeanProvider(LockDefinitionValidator.class)
				.stream()
				.flatMap((definitions) -> definitions.methods(mode).stream()), adapters(mode).stream())
			.toList();
	}

	/**
	 * Return the adapters that take locks of a mode from the auto-configured template.
	 */
	List<String> adapters(LockMode mode) {
		List<String> found = new ArrayList<>();
		for (String name : this.beanFactory.getBeanNamesForType(LockAdapter.class, false, false)) {
			if (isUsed(name) && this.beanFactory.containsBean(TEMPLATE)
					&& this.beanFactory.getBean(TEMPLATE) instanceof LockOperations template
					&& this.beanFactory.getBean(name) instanceof LockAdapter adapter
					&& adapter.acquiresFrom(template, mode)) {
				found.add(name + " (" + ClassUtils.getUserClass(adapter).getSimpleName() + ")");
			}
		}
		return found;
	}

	/** The library adds an adapter wherever the other library is on the class path. */
	private boolean isUsed(String name) {
		if (!name.startsWith("distributedLock") || !(this.beanFactory instanceof ConfigurableBeanFactory beans)) {
			return true;
		}
		ClassLoader loader = beans.getBeanClassLoader();
		return beans.getDependentBeans(name).length > 0
				|| (name.equals("distributedLockShedLockProvider") && ClassUtils.isPresent(SCHEDULER_LOCKS, loader)
						&& this.beanFactory.getBeanNamesForType(ClassUtils.resolveClassName(SCHEDULER_LOCKS, loader),
								false, false).length > 0);
	}

}
