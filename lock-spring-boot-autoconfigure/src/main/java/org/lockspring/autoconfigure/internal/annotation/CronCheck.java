package org.lockspring.autoconfigure.internal.annotation;

import java.time.Duration;
import java.time.LocalDateTime;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;

/**
 * Refuses a cron method whose lock is free again when an instance with a slower clock, or
 * one that has waited, gets to the same tick.
 */
record CronCheck(ConfigurableListableBeanFactory beans, Reporter reporter) {

	/** Far more than synchronized clocks differ. */
	private static final Duration MIN_HOLD = Duration.ofSeconds(10);

	void check(LockedMethod method) {
		List<String> crons = crons(method);
		// Readers and holders of permits are meant to run side by side
		List<LockRequest> locks = method.locks()
			.stream()
			.map(PlannedLock::request)
			.filter((request) -> !request.shared() && request.permits() == 1)
			.toList();
		if (crons.isEmpty() || locks.isEmpty() || method.isOnce() || method.leadership() != null
				|| longest(locks, LockRequest::minHold).compareTo(longest(locks, LockRequest::waitTime)) > 0) {
			return;
		}
		List<MergedAnnotation<DistributedLock>> declarations = LockDeclarations.find(method.method(), method.type())
			.subList(0, method.locks().size());
		boolean accepted = !method.hasMinHold()
				&& declarations.stream().anyMatch((lock) -> StringUtils.hasText(resolve(lock.getString("minHold"))));
		if (!accepted) {
			this.reporter.refuse(Risk.REPEATED_TICK, method.toString(),
					"it has a cron schedule, but neither 'once' nor a minHold above its waitTime, so an instance whose "
							+ "clock lags, or that waits for the lock, runs the same tick again",
					"Write %s. If repeated runs do no harm, write minHold = \"0s\"".formatted(declarations.stream()
						.map((lock) -> corrected(lock, locks, crons))
						.collect(Collectors.joining(" "))));
		}
	}

	private List<String> crons(LockedMethod method) {
		List<String> crons = MergedAnnotations.from(method.method())
			.stream(Scheduled.class)
			.map((scheduled) -> scheduled.getString("cron"))
			.filter((cron) -> CronExpression.isValidExpression(resolve(cron)))
			.toList();
		return (crons.isEmpty()
				|| this.beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, false, false).length > 0)
						? crons : List.of();
	}

	private String resolve(String text) {
		return text.contains("${") ? Objects.requireNonNullElse(this.beans.resolveEmbeddedValue(text), "") : text;
	}

	private static Duration longest(List<LockRequest> locks, Function<LockRequest, @Nullable Duration> attribute) {
		return locks.stream()
			.map((lock) -> Objects.requireNonNullElse(attribute.apply(lock), Duration.ZERO))
			.max(Comparator.naturalOrder())
			.orElseThrow();
	}

	/** Return the source of an annotation that runs each tick once. */
	private String corrected(MergedAnnotation<DistributedLock> lock, List<LockRequest> locks, List<String> crons) {
		Map<String, Object> attributes = new LinkedHashMap<>(Map.of("key", lock.getString("key")));
		attributes.putAll(lock.filterDefaultValues().filterAttributes((name) -> !name.equals("value")).asMap());
		if (attributes.get("mode") == LockMode.CORRECTNESS && this.beans.getBeanProvider(LockBackends.class)
			.stream()
			.anyMatch((backends) -> backends.transactions() != null)) {
			// The lock of a transaction cannot outlast it
			attributes.put("once", crons.get(0));
		}
		else if (longest(locks, LockRequest::minHold).isZero()) {
			long millis = minHold(locks, crons).toMillis();
			attributes.put("minHold", (millis % 1000 == 0) ? millis / 1000 + "s" : millis + "ms");
		}
		attributes.put("waitTime", "0s");
		attributes.put("onBusy", OnBusy.SKIP);
		return attributes.entrySet()
			.stream()
			.map((attribute) -> attribute.getKey() + " = " + source(attribute.getValue()))
			.collect(Collectors.joining(", ", "@DistributedLock(", ")"));
	}

	/** A longer one would exceed the ttl, or skip the next tick. */
	private Duration minHold(List<LockRequest> locks, List<String> crons) {
		List<LocalDateTime> ticks = crons.stream()
			.map((cron) -> CronExpression.parse(resolve(cron)))
			.flatMap((cron) -> Stream
				.iterate(cron.next(LocalDateTime.of(2000, 1, 1, 0, 0)), Objects::nonNull, cron::next)
				.limit(61))
			.distinct()
			.sorted()
			.toList();
		Stream.Builder<Duration> limits = Stream.<Duration>builder().add(MIN_HOLD);
		for (int i = 1; i < ticks.size(); i++) {
			limits.add(Duration.between(ticks.get(i - 1), ticks.get(i)).dividedBy(2));
		}
		locks.forEach((lock) -> limits.add(Objects.requireNonNullElse(lock.ttl(), MIN_HOLD)));
		return limits.build().min(Comparator.naturalOrder()).orElseThrow();
	}

	private static String source(Object value) {
		if (value instanceof Enum<?> constant) {
			return constant.getDeclaringClass().getSimpleName() + "." + constant.name();
		}
		return (value instanceof String text) ? '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"'
				: value.toString();
	}

}
