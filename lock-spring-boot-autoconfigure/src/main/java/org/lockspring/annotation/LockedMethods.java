package org.lockspring.annotation;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockSettings;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodClassKey;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Prepares the locks of each method once, from its annotations and the properties.
 */
final class LockedMethods {

	private final Map<MethodClassKey, LockedMethod> cache = new ConcurrentHashMap<>();

	private final ConfigurableBeanFactory beanFactory;

	LockedMethods(ConfigurableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	/**
	 * Return a method with its locks.
	 * @param method the called method, of a class or an interface
	 * @param targetClass the class that it is called on
	 * @throws InvalidLockDefinitionException if a lock cannot work
	 */
	LockedMethod get(Method method, Class<?> targetClass) {
		MethodClassKey key = new MethodClassKey(method, targetClass);
		LockedMethod known = this.cache.get(key); // never blocks, unlike computeIfAbsent
		return (known != null) ? known : this.cache.computeIfAbsent(key, (absent) -> prepare(method, targetClass));
	}

	private LockedMethod prepare(Method method, Class<?> targetClass) {
		Class<?> type = ClassUtils.getUserClass(targetClass);
		Method specific = LockDeclarations.specific(method, type);
		Map<Boolean, List<PlannedLock>> locks = LockDeclarations.find(specific, type)
			.stream()
			.collect(Collectors.partitioningBy(LockedMethods::isHeldBySender,
					Collectors.mapping((declaration) -> prepare(declaration, specific, type), Collectors.toList())));
		return LockedMethod.of(specific, type, locks.getOrDefault(false, List.of()),
				locks.getOrDefault(true, List.of()));
	}

	private static boolean isHeldBySender(MergedAnnotation<DistributedLock> declaration) {
		MergedAnnotation<?> source = declaration.getMetaSource();
		return source != null && source.getType() == RequiresFencingToken.class;
	}

	PlannedLock prepare(MergedAnnotation<DistributedLock> declaration, Method method, Class<?> type) {
		DistributedLock annotation = declaration.synthesize();
		String subject = LockedMethod.describe(method, type);
		String key = resolve(subject + " key", annotation.key());
		LockKeyExpression expression = LockKeyExpression.parse(key, subject,
				LockDeclarations.declaring(declaration, method, type));
		// Spring's name of the method's transaction. The parameters tell overloads apart
		String transaction = ClassUtils.getQualifiedMethodName(method, type)
				+ Arrays.toString(method.getParameterTypes()).replace('[', '(');
		LockRequest request = LockRequest.of(key)
			.withMode(annotation.mode())
			.withAutoRenew(annotation.autoRenew())
			.withCaller(LockedMethod.name(method, type))
			.withTransaction(transaction)
			.withName(expression.name());
		request = with(request, request::withTtl, subject + " ttl", annotation.ttl(), "10ms to 365d");
		request = with(request, request::withWaitTime, subject + " waitTime", annotation.waitTime(), "0s to 24h");
		request = withPermits(request, subject, annotation.permits());
		LockSettings settings = this.beanFactory.getBeanProvider(LockSettings.class).getIfAvailable();
		request = (settings != null) ? settings.complete(request) : request;
		request = with(request, request::withMinHold, subject + " minHold", annotation.minHold(),
				"0s to the ttl (the property lock.ttl by default)");
		return new PlannedLock(expression, request, annotation.onBusy(), leader(declaration.getMetaSource()),
				PlannedOnce.of(resolve(subject + " once", annotation.once()), annotation, expression, method,
						(zone) -> resolve(subject + " once", zone)));
	}

	private static LockRequest withPermits(LockRequest request, String subject, int permits) {
		try {
			return request.withPermits(permits);
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidLockDefinitionException(subject + " permits", String.valueOf(ex.getMessage()),
					"Use mode = EFFICIENCY with 1 to 100 permits, or permits = 1", ex);
		}
	}

	private static @Nullable LeaderOnly leader(@Nullable MergedAnnotation<?> source) {
		return (source != null && source.synthesize() instanceof LeaderOnly leader) ? leader : null;
	}

	/** Return a request with the duration of an attribute, unless that is empty. */
	private LockRequest with(LockRequest request, Function<Duration, LockRequest> change, String subject, String value,
			String range) {
		String text = resolve(subject, value);
		if (!StringUtils.hasText(text)) {
			return request;
		}
		try {
			return change.apply(DurationFormatterUtils.detectAndParse(text, DurationFormat.Unit.MILLIS));
		}
		catch (IllegalArgumentException | ArithmeticException ex) {
			throw new InvalidLockDefinitionException(subject,
					"\"%s\" cannot be used: %s".formatted(text, ex.getMessage()),
					"Write %s, for example \"30s\", \"PT30S\", \"${some.property:30s}\", or plain milliseconds"
						.formatted(range),
					ex);
		}
	}

	private String resolve(String subject, String value) {
		try {
			String resolved = this.beanFactory.resolveEmbeddedValue(value);
			Assert.isTrue(resolved == null || !resolved.contains("${"), "A property is not set");
			return (resolved != null) ? resolved : "";
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidLockDefinitionException(subject,
					"\"%s\" has a placeholder that cannot be resolved".formatted(value),
					"Set the property, or give it a default: ${name:default}", ex);
		}
	}

}
