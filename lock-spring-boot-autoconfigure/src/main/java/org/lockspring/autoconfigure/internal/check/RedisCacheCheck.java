package org.lockspring.autoconfigure.internal.check;

import java.lang.reflect.AnnotatedElement;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.annotation.internal.method.CachedMethod;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.report.StartCheck;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.ClassUtils;

/**
 * Refuses locked methods whose Redis cache is written asynchronously, which is the
 * default of Spring Data Redis 4 with Lettuce. No public method waits for such a write,
 * or tells how a writer is configured.
 */
public record RedisCacheCheck(ConfigurableListableBeanFactory beans, Reporter reporter) implements StartCheck {

	private static final String REMEDY = "Declare this bean: @Bean RedisCacheManagerBuilderCustomizer immediateWrites(RedisConnectionFactory redis) { "
			+ "return (builder) -> builder.cacheWriter(RedisCacheWriter.create(redis, (writer) -> writer.immediateWrites())); }. "
			+ "If you build the RedisCacheManager yourself, give it that writer";

	@Override
	public void check(Mistakes mistakes) {
		// Older versions have no such setting, and always wait
		if (!ClassUtils.isPresent(RedisCacheWriter.class.getName() + "$RedisCacheWriterConfigurer",
				RedisCacheWriter.class.getClassLoader())) {
			return;
		}
		for (CacheAspectSupport advice : this.beans.getBeansOfType(CacheAspectSupport.class, false, false).values()) {
			Stream.ofNullable(advice.getCacheOperationSource())
				.flatMap((source) -> CachedMethod.all(this.beans, source))
				.filter((cached) -> isLocked(cached) && mayBeDeferred(cached.operation()))
				.forEach((cached) -> mistakes.checkEach(cached.operation().getCacheNames(),
						(name) -> checkCache(cached, name, advice)));
		}
	}

	/** Only such a lock has a next holder that relies on the cache. */
	private static boolean isLocked(CachedMethod cached) {
		return Stream.<AnnotatedElement>of(cached.method(), cached.type())
			.flatMap((element) -> MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
				.stream(DistributedLock.class))
			.anyMatch((lock) -> Collections.disjoint(lock.getMetaTypes(),
					List.of(LeaderOnly.class, RejectDuplicates.class)));
	}

	private static boolean mayBeDeferred(CacheOperation operation) {
		return !(operation instanceof CacheableOperation read && read.isSync())
				&& !(operation instanceof CacheEvictOperation eviction && eviction.isBeforeInvocation());
	}

	private void checkCache(CachedMethod cached, String name, CacheAspectSupport advice) {
		if (!(findNativeCache(cached.operation(), name, advice) instanceof RedisCacheWriter writer)) {
			return;
		}
		Optional<Object> asynchronous = Optional.of(writer)
			.filter((each) -> each.getClass().getName().equals(PrivateMember.ASYNCHRONOUS_CACHE_WRITES.type()))
			.flatMap(PrivateMember.ASYNCHRONOUS_CACHE_WRITES::get);
		if (!asynchronous.equals(Optional.of(false))) {
			this.reporter.report(new Report(Risk.CACHED_AFTER_RELEASE, asynchronous.isPresent(),
					LockedMethod.name(cached.method(), cached.type()),
					"the Redis cache '%s' %s written asynchronously, so the next holder of the lock can read the old entry, and updates can be lost"
						.formatted(name, asynchronous.isPresent() ? "is" : "has an unknown writer, and may be"),
					REMEDY));
		}
	}

	private @Nullable Object findNativeCache(CacheOperation operation, String name, CacheAspectSupport advice) {
		try {
			CacheManager manager = manager(operation, advice);
			Cache cache = (manager != null) ? manager.getCache(name) : null;
			return (cache != null) ? cache.getNativeCache() : null;
		}
		catch (RuntimeException ex) {
			LogFactory.getLog(RedisCacheCheck.class)
				.debug("The cache '" + name + "' cannot be checked without a caller", ex);
			return null;
		}
	}

	private @Nullable CacheManager manager(CacheOperation operation, CacheAspectSupport advice) {
		if (!operation.getCacheManager().isEmpty()) {
			return this.beans.getBean(operation.getCacheManager(), CacheManager.class);
		}
		if (!operation.getCacheResolver().isEmpty()) {
			return null;
		}
		// The advice may not have looked its manager up yet
		return (advice.getCacheResolver() instanceof SimpleCacheResolver resolver) ? resolver.getCacheManager()
				: (advice.getCacheResolver() == null) ? this.beans.getBeanProvider(CacheManager.class).getIfUnique()
						: null;
	}

}
