package org.lockspring.annotation.internal.call;

import java.util.Collection;
import java.util.Objects;

import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.internal.report.Risk;

import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;

/** Checks where the caching of a method lies among its other advice. */
final class CacheOrderCheck {

	private CacheOrderCheck() {
	}

	/** Refuse a cache that other advice keeps outside of the lock of a transaction. */
	static void checkPath(LockedMethod method, CallPath path, LockBeans beans) {
		// With 'once', no second run follows whose result could be replaced
		if (!method.isOnce() && path.outside().stream().anyMatch((step) -> stores(step, method))
				&& method.locks().stream().anyMatch(beans::isInTransaction)) {
			beans.reporter()
				.refuse(Risk.CACHED_AFTER_RELEASE, method.toString(),
						"its result is cached after its transaction has released the lock, because an aspect or a retry "
								+ "between them must precede that transaction. An older result can replace a newer one",
						"Give that advice a lower order than the caching has, such as "
								+ "@Order(Ordered.LOWEST_PRECEDENCE - 1) on the aspect");
		}
	}

	private static boolean stores(CallPath.Step step, LockedMethod method) {
		if (!(step.advisor().getAdvice() instanceof CacheInterceptor cache)) {
			return step.role() == AdviceRole.CACHING;
		}
		Collection<CacheOperation> operations = Objects.requireNonNull(cache.getCacheOperationSource())
			.getCacheOperations(method.method(), method.type());
		return operations != null && !operations.stream().allMatch(CacheEvictOperation.class::isInstance);
	}

}
