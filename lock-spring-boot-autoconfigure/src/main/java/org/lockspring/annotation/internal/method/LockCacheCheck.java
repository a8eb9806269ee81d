package org.lockspring.annotation.internal.method;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reports a cached method whose lock does not cover what its author expects. */
final class LockCacheCheck {

	private LockCacheCheck() {
	}

	/** Report a lock that is outside of the cache, so that cache hits need it. */
	static void check(BeanFactory beanFactory, LockedMethod method, Reporter reporter) {
		if (method.locks().stream().allMatch((lock) -> lock.leader() != null)) {
			return;
		}
		String annotation = locksItsHits(beanFactory, method) ? "@Cacheable"
				: hasCacheResult(beanFactory, method) ? "@CacheResult" : null;
		if (annotation != null) {
			reporter.refuse(Risk.LOCKED_CACHE_HIT, method.toString(),
					"the lock is outside of " + annotation
							+ ", so cache hits acquire it too, and concurrent readers find it busy",
					("%s a method of another bean that calls this one, and give the lock a waitTime. If cache "
							+ "hits must hold the lock, move %s to a bean that this method calls")
						.formatted(annotation.equals("@Cacheable") ? "Repeat @Cacheable on" : "Move @CacheResult to",
								annotation));
		}
	}

	/** There is no source without {@code @EnableCaching}, and a put has no hits. */
	private static boolean locksItsHits(BeanFactory beanFactory, LockedMethod method) {
		return beanFactory.getBeanProvider(CacheOperationSource.class).stream().anyMatch((source) -> {
			Collection<CacheOperation> operations = source.getCacheOperations(method.method(), method.type());
			return operations != null && operations.stream().anyMatch(CacheableOperation.class::isInstance)
					&& operations.stream().noneMatch(CachePutOperation.class::isInstance)
					&& !(beanFactory instanceof ConfigurableListableBeanFactory beans && CachedMethod.all(beans, source)
						.anyMatch((other) -> servesHits(other, method, operations)));
		});
	}

	/**
	 * Return whether a user of the locked bean reads the same cache without a lock. The
	 * locked method then only looks again, for callers that have missed together.
	 */
	private static boolean servesHits(CachedMethod other, LockedMethod method, Collection<CacheOperation> operations) {
		return other.operation() instanceof CacheableOperation read
				&& operations.stream()
					.filter(CacheableOperation.class::isInstance)
					.anyMatch((own) -> !Collections.disjoint(own.getCacheNames(), read.getCacheNames()))
				&& LockDeclarations.find(other.method(), other.type()).isEmpty() && refersTo(other.type(), method);
	}

	/** Return whether a field, or what it provides, has a type with that method. */
	private static boolean refersTo(Class<?> user, LockedMethod method) {
		List<ResolvableType> fields = new ArrayList<>();
		ReflectionUtils.doWithFields(user, (field) -> fields.add(ResolvableType.forField(field, user)));
		return fields.stream()
			.flatMap((field) -> Stream.of(field, field.getGeneric()))
			.map(ResolvableType::toClass)
			.anyMatch((type) -> type.isAssignableFrom(method.type())
					&& ClassUtils.hasAtLeastOneMethodWithName(type, method.method().getName()));
	}

	/** By name, because JCache is optional. */
	private static boolean hasCacheResult(BeanFactory beanFactory, LockedMethod method) {
		if (!beanFactory.containsBean("jCacheOperationSource")) {
			return false;
		}
		MergedAnnotation<?> result = MergedAnnotations
			.from(method.method(), MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
			.get("javax.cache.annotation.CacheResult");
		return result.isPresent() && !result.getBoolean("skipGet");
	}

}
