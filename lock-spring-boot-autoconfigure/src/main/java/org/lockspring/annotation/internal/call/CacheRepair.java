package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Corrects a cache whose advice has run inside a transaction of the library, although the
 * application has placed it behind the commit. A rollback leaves a value that was never
 * stored, and a reader can refill an evicted entry before the commit.
 */
final class CacheRepair {

	private final Eviction afterCommit;

	private final Eviction afterFailure;

	CacheRepair(CacheInterceptor advice, BeanFactory beanFactory) {
		this.afterCommit = new Eviction(advice, beanFactory,
				(operation) -> operation instanceof CacheEvictOperation eviction && !eviction.isBeforeInvocation());
		this.afterFailure = new Eviction(advice, beanFactory, (operation) -> true);
	}

	/**
	 * Evict the entries of a call whose transaction has ended. A failure does not hide
	 * the outcome of that transaction.
	 * @param result what the advice has received
	 */
	void apply(MethodInvocation call, @Nullable Object result, boolean committed) {
		try {
			(committed ? this.afterCommit : this.afterFailure).repeat(call, result);
		}
		catch (RuntimeException ex) {
			LogFactory.getLog(CacheRepair.class)
				.warn("The cache of %s may differ from the database, because an eviction has failed"
					.formatted(ClassUtils.getQualifiedMethodName(call.getMethod())), ex);
		}
	}

	/** Repeats some operations of the advice, but evicts where they would store. */
	private static final class Eviction extends CacheInterceptor {

		Eviction(CacheInterceptor advice, BeanFactory beanFactory, Predicate<CacheOperation> repeated) {
			CacheOperationSource source = Objects.requireNonNull(advice.getCacheOperationSource());
			configure(advice::getErrorHandler, advice::getKeyGenerator, advice::getCacheResolver, null);
			setCacheOperationSource((Method method, @Nullable Class<?> type) -> {
				Collection<CacheOperation> all = source.getCacheOperations(method, type);
				return (all != null) ? all.stream().filter(repeated).toList() : null;
			});
			setBeanFactory(beanFactory);
			afterSingletonsInstantiated();
		}

		@SuppressWarnings("NullAway") // an argument may be null
		void repeat(MethodInvocation call, @Nullable Object result) {
			execute(() -> result, Objects.requireNonNull(call.getThis()), call.getMethod(), call.getArguments());
		}

		@Override
		protected Cache.@Nullable ValueWrapper doGet(Cache cache, Object key) {
			return null;
		}

		@Override
		protected <T> @Nullable T doGet(Cache cache, Object key, Callable<T> loader) {
			doEvict(cache, key, false);
			return ThrowingSupplier.of(loader::call).get();
		}

		@Override
		protected void doPut(Cache cache, Object key, @Nullable Object value) {
			doEvict(cache, key, false);
		}

	}

}
