package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import org.aopalliance.intercept.MethodInvocation;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RequiresFencingToken;
import org.lockspring.assumption.internal.DurationUnits;
import org.lockspring.core.LockSettings;
import org.lockspring.internal.Memo;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Reporter;
import org.lockspring.transaction.internal.SoleTransaction;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodClassKey;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;

/**
 * Prepares the locks of each method once, from its annotations and the properties.
 */
public final class LockedMethods {

	private final Map<MethodClassKey, LockedMethod> cache = new ConcurrentHashMap<>();

	private final ConfigurableBeanFactory beanFactory;

	private final LockAttributes attributes;

	private final SubmissionGuard.Planner guards;

	private final Reporter reporter;

	public LockedMethods(ConfigurableBeanFactory beanFactory, SubmissionGuard.Planner guards, Reporter reporter) {
		this.reporter = reporter;
		this.beanFactory = beanFactory;
		this.attributes = new LockAttributes(beanFactory, reporter);
		this.guards = guards;
	}

	/**
	 * Return a method with its locks.
	 * @param method the called method, of a class or an interface
	 * @param targetClass the class that it is called on
	 * @throws InvalidLockDefinitionException if a lock cannot work, or has an error; each
	 * time, because nothing is cached
	 */
	public LockedMethod get(Method method, Class<?> targetClass) {
		MethodClassKey key = new MethodClassKey(method, targetClass);
		LockedMethod known = this.cache.get(key);
		return (known != null) ? known : Memo.in(this.cache, key, (absent) -> find(method, targetClass));
	}

	/** Return the method of a call, as {@link #get} does. */
	public LockedMethod of(MethodInvocation invocation) {
		Object target = invocation.getThis();
		return get(invocation.getMethod(),
				(target != null) ? target.getClass() : invocation.getMethod().getDeclaringClass());
	}

	/** A call through an interface shares what startup has prepared for the class. */
	private LockedMethod find(Method method, Class<?> targetClass) {
		Class<?> type = ClassUtils.getUserClass(targetClass);
		Method specific = LockDeclarations.specific(method, type);
		return Memo.in(this.cache, new MethodClassKey(specific, type), (absent) -> prepare(specific, type));
	}

	private LockedMethod prepare(Method specific, Class<?> type) {
		List<MergedAnnotation<DistributedLock>> declarations = LockDeclarations.find(specific, type);
		SubmissionGuard guard = declarations.stream()
			.filter(LockDeclarations::isSubmissionGuard)
			.findFirst()
			.map((declaration) -> this.guards.prepare(declaration, specific, type))
			.orElse(null);
		Map<Boolean, List<PlannedLock>> locks = declarations.stream()
			.filter((declaration) -> !LockDeclarations.isSubmissionGuard(declaration))
			.collect(Collectors.partitioningBy(LockedMethods::isHeldBySender,
					Collectors.mapping((declaration) -> prepare(declaration, specific, type), Collectors.toList())));
		return LockedMethod.of(specific, type, locks.getOrDefault(false, List.of()),
				locks.getOrDefault(true, List.of()), guard);
	}

	/** Check the keys again, now that the classes of their beans are known. */
	public void checkBeans(LockedMethod method) {
		method.keys()
			.filter((key) -> key.beans() != null)
			.forEach((key) -> LockKeyExpression.parse(key.text(), key.method(), key.declaring(), this.reporter,
					this.beanFactory));
	}

	private static boolean isHeldBySender(MergedAnnotation<DistributedLock> declaration) {
		MergedAnnotation<?> source = declaration.getMetaSource();
		return source != null && source.getType() == RequiresFencingToken.class;
	}

	public PlannedLock prepare(MergedAnnotation<DistributedLock> declaration, Method method, Class<?> type) {
		String subject = LockedMethod.describe(method, type);
		checkOverrides(declaration, subject);
		try {
			return plan(declaration, method, type, subject);
		}
		catch (InvalidLockDefinitionException ex) {
			// One annotation often lacks several units
			Mistakes mistakes = new Mistakes();
			mistakes.add(ex);
			mistakes.checkEach(List.of("ttl", "waitTime", "minHold"),
					(name) -> DurationUnits.check(subject + " " + name,
							this.attributes.resolve(subject + " " + name, declaration.getString(name)), this.reporter));
			throw mistakes.failure();
		}
	}

	private PlannedLock plan(MergedAnnotation<DistributedLock> declaration, Method method, Class<?> type,
			String subject) {
		DistributedLock annotation = declaration.synthesize();
		LockKeyExpression expression = this.attributes.key(declaration.getString("key"), declaration,
				LockDeclarations.declaring(declaration, method, type), subject);
		checkPlaceholders(annotation, subject);
		LockRequest request = LockRequest.of(expression.text())
			.withMode(annotation.mode())
			.withAutoRenew(annotation.autoRenew())
			.withCaller(LockedMethod.name(method, type))
			.withTransaction(SoleTransaction.of(method, type).text())
			.withName(expression.name())
			.withBusyMessage(this.attributes.resolve(subject + " busyMessage", annotation.busyMessage()));
		request = this.attributes.with(request, request::withTtl, subject + " ttl", annotation.ttl(), "10ms to 365d");
		request = this.attributes.with(request, request::withWaitTime, subject + " waitTime", annotation.waitTime(),
				"0s to 24h");
		request = withPermits(request, subject, annotation.permits());
		request = withShared(request, subject, annotation);
		request = this.attributes.with(request, request::withMinHold, subject + " minHold", annotation.minHold(),
				(request.ttl() != null) ? "a longer ttl or none, or a minHold from 0s to the ttl" : "0s to 365d");
		LockSettings settings = this.beanFactory.getBeanProvider(LockSettings.class).getIfAvailable();
		request = (settings != null) ? settings.complete(request) : request;
		return new PlannedLock(expression, request, annotation.onBusy(),
				LockAttributes.leader(declaration.getMetaSource()),
				PlannedOnce.of(this.attributes.resolve(subject + " once", annotation.once()), annotation, expression,
						method, (zone) -> this.attributes.resolve(subject + " once", zone)),
				annotation.waitTime().isBlank(), annotation.joinTransaction());
	}

	/** Spring 6 lets the attribute of a composed annotation override ours by its name. */
	private static void checkOverrides(MergedAnnotation<DistributedLock> declaration, String subject) {
		try {
			var unused = declaration.asMap();
		}
		catch (IllegalStateException ex) {
			throw new InvalidLockDefinitionException(subject,
					"@%s has an attribute with the same name as one of the lock's, but another type: %s"
						.formatted(declaration.getRoot().getType().getName(), ex.getMessage()),
					"Delete that attribute, or give it the lock's type and an @AliasFor", ex);
		}
	}

	private void checkPlaceholders(DistributedLock annotation, String subject) {
		boolean once = !this.attributes.resolve(subject + " once", annotation.once()).isBlank();
		this.attributes.checkNotEmpty(subject + " key", annotation.key(), once, "keys that should differ may be equal");
		this.attributes.checkNotEmpty(subject + " ttl", annotation.ttl(), once, "lock.ttl applies");
		this.attributes.checkNotEmpty(subject + " waitTime", annotation.waitTime(), once, "lock.wait-time applies");
		this.attributes.checkNotEmpty(subject + " minHold", annotation.minHold(), true,
				"the lock is released as soon as the method ends");
		this.attributes.checkNotEmpty(subject + " once", annotation.once(), true,
				"the work is repeated whenever the lock is free");
	}

	private static LockRequest withShared(LockRequest request, String subject, DistributedLock annotation) {
		String remedy = "Remove 'shared', or use mode = EFFICIENCY without 'permits' and 'once'";
		if (annotation.shared() && !annotation.once().isEmpty()) {
			throw new InvalidLockDefinitionException(subject + " shared",
					"'once' needs a lock that excludes other runs", remedy);
		}
		try {
			return request.withShared(annotation.shared());
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidLockDefinitionException(subject + " shared", String.valueOf(ex.getMessage()), remedy, ex);
		}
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

}
