package org.lockspring.autoconfigure.internal.check;

import java.lang.reflect.AnnotatedElement;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.annotation.internal.method.CachedMethod;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.ClassUtils;

/**
 * Reports locked methods whose Redis cache is written asynchronously, which is the
 * default of Spring Data Redis 4 with Lettuce. No public method waits for such a write,
 * or tells how a writer is configured, so the check tries it.
 */
public final class RedisCacheCheck
		implements ApplicationListener<ContextRefreshedEvent>, DisposableBean, AopInfrastructureBean {

	/** The response to an asynchronous write can overtake a thread that is preempted. */
	private static final int ATTEMPTS = 20;

	private final ConfigurableListableBeanFactory beans;

	/** A Redis that is down must not delay the start. */
	private final LibraryThreads background = LibraryThreads.atMost(1, "lock-cache-check");

	private final Reporter reporter;

	public RedisCacheCheck(ConfigurableListableBeanFactory beans, Reporter reporter) {
		this.reporter = reporter;
		this.beans = beans;
	}

	@Override
	public void onApplicationEvent(ContextRefreshedEvent event) {
		if (!this.beans.equals(event.getApplicationContext().getAutowireCapableBeanFactory())) {
			return;
		}
		for (CacheAspectSupport advice : this.beans.getBeansOfType(CacheAspectSupport.class, false, false).values()) {
			Stream.ofNullable(advice.getCacheOperationSource())
				.flatMap((source) -> CachedMethod.all(this.beans, source))
				.filter((cached) -> isLocked(cached) && mayBeDeferred(cached.operation()))
				.forEach((cached) -> this.background.execute(() -> check(cached, advice)));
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

	private void check(CachedMethod cached, CacheAspectSupport advice) {
		String method = ClassUtils.getShortName(cached.type()) + "#" + cached.method().getName();
		try {
			CacheManager manager = manager(cached.operation(), advice);
			for (String name : cached.operation().getCacheNames()) {
				Report report = new Report(Risk.CACHED_AFTER_RELEASE, false, method,
						("the Redis cache '%s' is written asynchronously, so the next holder of the lock can read the "
								+ "old entry, and updates can be lost")
							.formatted(name),
						"Give the RedisCacheManager a writer from RedisCacheWriter.create(connectionFactory, "
								+ "(writer) -> writer.immediateWrites())");
				if (manager != null && this.reporter.wants(report) && returnsBeforeWriting(manager.getCache(name))) {
					this.reporter.report(report);
				}
			}
		}
		catch (RuntimeException ex) {
			LogFactory.getLog(RedisCacheCheck.class).debug("The cache of " + method + " cannot be checked", ex);
		}
	}

	private @Nullable CacheManager manager(CacheOperation operation, CacheAspectSupport advice) {
		if (!operation.getCacheManager().isEmpty()) {
			return this.beans.getBean(operation.getCacheManager(), CacheManager.class);
		}
		return (operation.getCacheResolver().isEmpty()
				&& advice.getCacheResolver() instanceof SimpleCacheResolver resolver) ? resolver.getCacheManager()
						: null;
	}

	/**
	 * Evict a key that does not exist, with a copy of the writer that counts each
	 * eviction when Redis has confirmed it. An application's own writer may not count.
	 */
	private static boolean returnsBeforeWriting(@Nullable Cache cache) {
		if (cache == null || !(cache.getNativeCache() instanceof RedisCacheWriter writer)
				|| !writer.getClass().getPackageName().equals(RedisCacheWriter.class.getPackageName())) {
			return false;
		}
		RedisCache probe = (RedisCache) Objects.requireNonNull(RedisCacheManager.builder(writer)
			.enableStatistics()
			.build()
			.getCache("lock-probe-" + UUID.randomUUID()));
		for (int sent = 1; sent <= ATTEMPTS; sent++) {
			probe.evict("absent");
			if (probe.getStatistics().getDeletes() < sent) {
				return true;
			}
		}
		return false;
	}

	@Override
	public void destroy() {
		this.background.abort();
	}

}
