package org.lockspring.autoconfigure.internal.check;

import java.util.ArrayList;
import java.util.List;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Reports a migration in the default namespace. The locks of the other libraries belong
 * to their table or server, and so may be shared by applications with different names.
 *
 * @param named whether {@code lock.namespace} is set
 */
public record MigrationNamespaceCheck(ListableBeanFactory beanFactory, String namespace, boolean named,
		Reporter reporter) implements SmartInitializingSingleton, AopInfrastructureBean {

	@Override
	public void afterSingletonsInstantiated() {
		if (this.named || !this.beanFactory.containsBean("distributedLockSettings")) {
			return;
		}
		List<String> users = new ArrayList<>();
		for (LockMode mode : LockMode.values()) {
			users.addAll(new LockUsers(this.beanFactory).adapters(mode));
		}
		if (this.beanFactory.containsBean("distributedLockRedissonLocks")) {
			users.add("lock.redisson.names");
		}
		if (!users.isEmpty()) {
			this.reporter.warn(Risk.DEFAULT_NAMESPACE, "lock.namespace",
					("it is not set, so the locks of %s are in the namespace %s. Applications with another name that "
							+ "have shared these locks in the former library do not share the new ones")
						.formatted(String.join(" and ", users), LockRequest.describe(this.namespace)),
					"Set it to one value in all applications that share these locks. If this is the only one, set lock.namespace="
							+ this.namespace);
		}
	}

}
