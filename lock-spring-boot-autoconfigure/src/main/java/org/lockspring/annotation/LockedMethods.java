package org.lockspring.annotation;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.assumption.DurationScale;
import org.lockspring.assumption.LockMistakes;
import org.lockspring.core.LockSettings;
import org.lockspring.internal.SoleTransaction;
import org.lockspring.internal.Submissions;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.submission.GuardedMethod;
import org.lockspring.internal.submission.SubmissionRules;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.annotation.AdviceMode;
import org.springframework.core.MethodClassKey;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Prepares the locks of each method once, from its annotations and the properties.
 */
final class LockedMethods {

	private final Map<MethodClassKey, LockedMethod> cache = new ConcurrentHashMap<>();

	private final ConfigurableBeanFactory beanFactory;

	private final Placeholders placeholders;

	private final Reporter reporter;

	private final AdviceMode mode;

	LockedMethods(ConfigurableBeanFactory beanFactory) {
		this(beanFactory, AdviceMode.PROXY);
	}

	LockedMethods(ConfigurableBeanFactory beanFactory, AdviceMode mode) {
		this.mode = mode;
		this.beanFactory = beanFactory;
		this.placeholders = new Placeholders(beanFactory);
		this.reporter = Reporter.of(beanFactory);
	}

	/**
	 * Return a method with its locks.
	 * @param method the called method, of a class or an interface
	 * @param targetClass the class that it is called on
	 * @throws InvalidLockDefinitionException if a lock cannot work, or if it has a
	 * mistake and {@code lock.on-mistake} is {@code fail}; each time, because nothing is
	 * cached
	 */
	LockedMethod get(Method method, Class<?> targetClass) {
		MethodClassKey key = new MethodClassKey(method, targetClass);
		LockedMethod known = this.cache.get(key); // never blocks, unlike computeIfAbsent
		return (known != null) ? known : this.cache.computeIfAbsent(key, (absent) -> prepare(method, targetClass));
	}

	/** Return the method of a call, as {@link #get} does. */
	LockedMethod of(MethodInvocation invocation) {
		Object target = invocation.getThis();
		return get(invocation.getMethod(),
				(target != null) ? target.getClass() : invocation.getMethod().getDeclaringClass());
	}

	private LockedMethod prepare(Method method, Class<?> targetClass) {
		Class<?> type = ClassUtils.getUserClass(targetClass);
		Method specific = LockDeclarations.specific(method, type);
		List<MergedAnnotation<DistributedLock>> declarations = LockDeclarations.find(specific, type);
		PlannedSubmission submission = declarations.stream()
			.filter(LockDeclarations::rejectsDuplicates)
			.findFirst()
			.map((declaration) -> prepareSubmission(declaration, specific, type))
			.orElse(null);
		Map<Boolean, List<PlannedLock>> locks = declarations.stream()
			.filter((declaration) -> !LockDeclarations.rejectsDuplicates(declaration))
			.collect(Collectors.partitioningBy(LockedMethods::isHeldBySender,
					Collectors.mapping((declaration) -> prepare(declaration, specific, type), Collectors.toList())));
		LockedMethod locked = LockedMethod.of(specific, type, locks.getOrDefault(false, List.of()),
				locks.getOrDefault(true, List.of()), submission);
		// A woven lock is inside of the cache's proxy
		if (locked.isLocked() && this.mode == AdviceMode.PROXY) {
			LockCacheCheck.check(this.beanFactory, locked, this.reporter);
		}
		return locked;
	}

	/** Check the keys again, now that the classes of their beans are known. */
	void checkBeans(LockedMethod method) {
		method.keys()
			.filter((key) -> key.beans() != null)
			.forEach((key) -> LockKeyExpression.parse(key.text(), key.method(), key.declaring(), this.reporter,
					this.beanFactory));
	}

	private static boolean isHeldBySender(MergedAnnotation<DistributedLock> declaration) {
		MergedAnnotation<?> source = declaration.getMetaSource();
		return source != null && source.getType() == RequiresFencingToken.class;
	}

	PlannedLock prepare(MergedAnnotation<DistributedLock> declaration, Method method, Class<?> type) {
		DistributedLock annotation = declaration.synthesize();
		String subject = LockedMethod.describe(method, type);
		LockKeyExpression expression = key(declaration.getString("key"), declaration,
				LockDeclarations.declaring(declaration, method, type), subject);
		checkPlaceholders(annotation, subject);
		LockRequest request = LockRequest.of(expression.text())
			.withMode(annotation.mode())
			.withAutoRenew(annotation.autoRenew())
			.withCaller(LockedMethod.name(method, type))
			.withTransaction(SoleTransaction.of(method, type).text())
			.withName(expression.name())
			.withBusyMessage(resolve(subject + " busyMessage", annotation.busyMessage()));
		request = with(request, request::withTtl, subject + " ttl", annotation.ttl(), "10ms to 365d");
		request = with(request, request::withWaitTime, subject + " waitTime", annotation.waitTime(), "0s to 24h");
		request = withPermits(request, subject, annotation.permits());
		request = withShared(request, subject, annotation);
		LockSettings settings = this.beanFactory.getBeanProvider(LockSettings.class).getIfAvailable();
		request = (settings != null) ? settings.complete(request) : request;
		request = with(request, request::withMinHold, subject + " minHold", annotation.minHold(),
				"0s to the ttl (the property lock.ttl by default)");
		return new PlannedLock(expression, request, annotation.onBusy(), leader(declaration.getMetaSource()),
				PlannedOnce.of(resolve(subject + " once", annotation.once()), annotation, expression, method,
						(zone) -> resolve(subject + " once", zone)),
				annotation.waitTime().isBlank());
	}

	private PlannedSubmission prepareSubmission(MergedAnnotation<DistributedLock> declaration, Method method,
			Class<?> type) {
		String subject = LockedMethod.describe(method, type);
		if (!ClassUtils.isPresent("org.springframework.web.bind.annotation.RequestBody",
				this.beanFactory.getBeanClassLoader())) {
			throw new InvalidLockDefinitionException(subject, "@RejectDuplicates needs Spring MVC or WebFlux",
					"Use @DistributedLock with a key and a minHold");
		}
		RejectDuplicates annotation = (RejectDuplicates) Objects.requireNonNull(declaration.getMetaSource())
			.synthesize();
		SubmissionRules rules = this.beanFactory.getBeanProvider(SubmissionRules.class)
			.getIfAvailable(SubmissionRules::new);
		String caller = LockedMethod.name(method, type);
		String message = resolve(subject + " busyMessage", annotation.busyMessage());
		if (message.isBlank() || message.equals(SubmissionLocks.MESSAGE)) {
			message = Objects.requireNonNullElse(rules.busyMessage(), message);
		}
		LockRequest plain = LockRequest.of(Submissions.name(caller))
			.withName(Submissions.name(caller))
			.withCaller(caller)
			.withWaitTime(Duration.ZERO)
			.withBusyMessage(message);
		checkNotEmpty(subject + " within", annotation.within(), "only concurrent duplicates are rejected");
		LockRequest request = with(plain, plain::withMinHold, subject + " within", annotation.within(), "0s to 365d");
		LockSettings settings = this.beanFactory.getBeanProvider(LockSettings.class).getIfAvailable();
		if (settings != null) {
			request = settings.complete(
					(request.minHold().compareTo(settings.ttl()) > 0) ? request.withTtl(request.minHold()) : request);
		}
		GuardedMethod guarded = new GuardedMethod(method, type, request.minHold(), rules,
				(names) -> this.reporter.suspect(Risk.UNKNOWN_SUBMITTER, subject,
						"two requests were equal except for " + names + ", and counted as those of different users. If "
								+ "such a value changes with each click, duplicates get through",
						"If it does, add its name to lock.duplicates.ignored-headers, ignored-cookies or "
								+ "ignored-parameters. If it names the user, set 'user' in @RejectDuplicates"));
		if (annotation.key().isEmpty() && guarded.takesStream()) {
			throw new InvalidLockDefinitionException(subject,
					"@RejectDuplicates cannot compare a stream without consuming it",
					"Take the content as a parameter, or set 'key' to what identifies a submission");
		}
		Method declaring = LockDeclarations.declaring(declaration, method, type);
		return new PlannedSubmission(request,
				annotation.user().isEmpty() ? null : key(annotation.user(), declaration, declaring, subject),
				annotation.key().isEmpty() ? null : key(annotation.key(), declaration, declaring, subject), guarded,
				SingletonSupplier
					.of(() -> this.beanFactory.getBeanProvider(SubmissionFailurePredicate.class).stream().toList()),
				subject, this.reporter);
	}

	private LockKeyExpression key(String declared, MergedAnnotation<DistributedLock> declaration, Method declaring,
			String subject) {
		boolean election = leader(declaration.getMetaSource()) != null;
		ConstantKeyCheck check = new ConstantKeyCheck(subject + " key", declaring,
				election ? List.of() : ConstantKeyCheck.names(declaring), this.placeholders, this.reporter);
		check.checkPlaceholders(declared);
		String text = resolve(subject + " key", declared);
		LockKeyExpression key = LockDeclarations.rejectsDuplicates(declaration)
				? LockKeyExpression.parseValue(text, subject, declaring, this.beanFactory)
				: LockKeyExpression.parse(text, subject, declaring, this.reporter, this.beanFactory);
		check.check(key, (declaration.getSource() instanceof Class<?> annotated) ? annotated : null);
		return election ? key.unquoted() : key;
	}

	private void checkPlaceholders(DistributedLock annotation, String subject) {
		checkNotEmpty(subject + " key", annotation.key(), "keys that should differ may be equal");
		checkNotEmpty(subject + " ttl", annotation.ttl(), "lock.ttl applies");
		checkNotEmpty(subject + " waitTime", annotation.waitTime(), "lock.wait-time applies");
		checkNotEmpty(subject + " minHold", annotation.minHold(), "the lock is released as soon as the method ends");
		checkNotEmpty(subject + " once", annotation.once(), "the work is repeated whenever the lock is free");
	}

	private void checkNotEmpty(String subject, String text, String consequence) {
		this.placeholders.checkNotEmpty(subject, text, consequence, this.reporter);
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
			LockRequest changed = change.apply(DurationFormatterUtils.detectAndParse(text, DurationFormat.Unit.MILLIS));
			DurationScale scale = subject.endsWith(" waitTime") ? DurationScale.WAIT : DurationScale.LEASE;
			scale.check(subject, text, LockMistakes.of(this.beanFactory));
			return changed;
		}
		catch (IllegalArgumentException | ArithmeticException ex) {
			throw new InvalidLockDefinitionException(subject,
					"\"%s\" cannot be used: %s".formatted(text, ex.getMessage()),
					"Write %s, for example \"30s\", \"PT30S\", \"${some.property:30s}\", or plain milliseconds"
						.formatted(range) + Placeholders.hint(text),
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
