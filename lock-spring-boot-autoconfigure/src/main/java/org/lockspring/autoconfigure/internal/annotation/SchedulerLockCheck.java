package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;

import org.apache.commons.logging.LogFactory;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.core.internal.hook.LockAdapter;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.StartCheck;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/** Warns of ShedLock's jobs whose {@code lockAtLeastFor} skips their next tick. */
public record SchedulerLockCheck(ConfigurableListableBeanFactory beans, Reporter reporter) implements StartCheck {

	/** By name, because ShedLock's Spring module is optional. */
	private static final String ANNOTATIONS = "net.javacrumbs.shedlock.spring.annotation.";

	@Override
	public void check(Mistakes mistakes) {
		// A provider of the application that replaces the library's is not its concern
		if (this.beans.getBeanNamesForType(LockAdapter.class, false, false).length == 0) {
			return;
		}
		List<Class<?>> types = BeanTypes.in(this.beans).toList();
		types.stream()
			.flatMap((type) -> MergedAnnotations.from(type)
				.get(ANNOTATIONS + "EnableSchedulerLock")
				.getValue("defaultLockAtLeastFor", String.class)
				.stream())
			.findFirst()
			.ifPresent((preset) -> types
				.forEach((type) -> BeanTypes.cronMethods(type).forEach((method) -> check(method, type, preset))));
	}

	private void check(Method method, Class<?> type, String preset) {
		CronCheck crons = new CronCheck(this.beans, this.reporter);
		String name = LockedMethod.describe(method, type);
		try {
			MergedAnnotations.from(method)
				.get(ANNOTATIONS + "SchedulerLock")
				.getValue("lockAtLeastFor", String.class)
				.map((text) -> parse(crons.resolve(text.isBlank() ? preset : text)))
				.ifPresent((hold) -> crons.shortestPeriod(method)
					.ifPresent((period) -> crons.checkHold(name, "lockAtLeastFor", hold, period)));
		}
		catch (IllegalArgumentException ex) {
			// ShedLock has its own syntax, and reports a wrong one itself
			LogFactory.getLog(SchedulerLockCheck.class).debug("The lockAtLeastFor of " + name + " is not checked", ex);
		}
	}

	private static Duration parse(String text) {
		return DurationFormatterUtils.detectAndParse(text, DurationFormat.Unit.MILLIS);
	}

}
