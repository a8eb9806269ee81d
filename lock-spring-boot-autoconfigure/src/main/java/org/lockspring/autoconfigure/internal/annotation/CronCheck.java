package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.lockspring.annotation.internal.cron.TickRules;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.support.CronExpression;

/** Reports locked cron methods that would run a tick twice, or skip the next one. */
record CronCheck(ConfigurableListableBeanFactory beans, Reporter reporter) {

	/** More than the ticks of one minute, or of one hour. */
	private static final int COMPARED_TICKS = 62;

	void check(LockedMethod method) {
		Duration period = shortestPeriod(method.method()).orElse(null);
		if (period == null || method.isOnce()) {
			return;
		}
		TickRules rules = new TickRules(method, this.beans, this.reporter);
		checkHold(method.toString(), "minHold", rules.minHold(), period);
		if (!rules.wantsTicks() || rules.minHold().compareTo(rules.waitTime()) > 0) {
			return;
		}
		if (rules.store() == null) {
			refuse(rules, period, "its store cannot remember ticks",
					"Or keep the locks in 'redis', 'jdbc' or 'mongodb'");
		}
		else if (!hasBean(TickScheduling.class)) {
			refuse(rules, period, "the library cannot see its ticks",
					"Or let @EnableScheduling create the ScheduledAnnotationBeanPostProcessor, and let the method's bean "
							+ "be declared with its own class");
		}
	}

	private void refuse(TickRules rules, Duration period, String cause, String alternative) {
		LockedMethod method = rules.method();
		// The lock of a transaction cannot outlast it
		boolean holds = rules.waitTime().compareTo(period) < 0
				&& !(method.hasTokens() && this.beans.getBeanProvider(LockBackends.class)
					.stream()
					.anyMatch((all) -> all.transactions() != null));
		String attributes = holds
				? "onBusy = OnBusy.SKIP, and a minHold between its waitTime (%s) and its period (%s) that is within its ttl"
					.formatted(text(rules.waitTime()), text(period))
				: "mode = LockMode.CORRECTNESS, onBusy = OnBusy.SKIP, and its cron expression as 'once'";
		String composed = LockDeclarations.find(method.method(), method.type())
			.stream()
			.filter((lock) -> lock.getDistance() > 0)
			.map((lock) -> " inside @" + lock.getRoot().getType().getSimpleName())
			.findFirst()
			.orElse("");
		this.reporter.refuse(Risk.REPEATED_TICK, method.toString(),
				cause + ", so an instance whose clock lags, or that waits for the lock, runs the same tick again",
				"Give the @DistributedLock%s %s. %s. If repeated runs do no harm, give it minHold = \"0s\""
					.formatted(composed, attributes, alternative));
	}

	/** Warn of a lock that is still held at the next tick. Some throttle on purpose. */
	void checkHold(String method, String attribute, Duration hold, Duration period) {
		if (hold.compareTo(period) >= 0) {
			this.reporter.warn(Risk.SKIPPED_TICK, method,
					"its %s of %s lasts until its next tick, which can follow after %s, so that run is skipped"
						.formatted(attribute, text(hold), text(period)),
					"Choose a shorter " + attribute);
		}
	}

	/** Return the least time between two ticks; empty if no cron schedule runs it. */
	Optional<Duration> shortestPeriod(Method method) {
		List<LocalDateTime> ticks = MergedAnnotations.from(method)
			.stream(Scheduled.class)
			// Without scheduling, the placeholders need not exist
			.filter((scheduled) -> hasBean(ScheduledAnnotationBeanPostProcessor.class))
			.map((scheduled) -> resolve(scheduled.getString("cron")))
			.filter(CronExpression::isValidExpression)
			.map(CronExpression::parse)
			.flatMap((cron) -> Stream
				.iterate(cron.next(LocalDateTime.of(2000, 1, 1, 0, 0)), Objects::nonNull, cron::next)
				.limit(COMPARED_TICKS))
			.distinct()
			.sorted()
			.toList();
		return IntStream.range(1, ticks.size())
			.mapToObj((i) -> Duration.between(ticks.get(i - 1), ticks.get(i)))
			.min(Comparator.naturalOrder());
	}

	private boolean hasBean(Class<?> type) {
		return this.beans.getBeanNamesForType(type, false, false).length > 0;
	}

	String resolve(String text) {
		return Objects.requireNonNullElse(this.beans.resolveEmbeddedValue(text), "");
	}

	private static String text(Duration duration) {
		return duration.isZero() ? "0s" : DurationFormatterUtils.print(duration, DurationFormat.Style.COMPOSITE);
	}

}
