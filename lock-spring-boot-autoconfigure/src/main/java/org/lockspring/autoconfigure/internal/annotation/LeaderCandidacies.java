package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.leader.Candidacy;
import org.lockspring.leader.LeaderElection;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.ClassUtils;

/**
 * Decides in which elections this instance stands. A leader that does not do the work
 * keeps all other instances from doing it.
 *
 * @param always whether it stands in every election that is not excluded
 * @param never whether it stands in none
 * @param excluded the elections that it stays out of
 */
public record LeaderCandidacies(ConfigurableListableBeanFactory beanFactory, boolean always, boolean never,
		List<String> excluded, Reporter reporter) {

	private static final Log logger = LogFactory.getLog(LeaderElection.class);

	/**
	 * Decide for one election.
	 * @param methods its {@code @LeaderOnly} methods
	 * @param hasOtherWork whether a listener or other code may work for the leader
	 * @param hasRivals whether other instances can take part
	 */
	Candidacy decide(String name, List<Method> methods, boolean hasOtherWork, boolean hasRivals) {
		if (this.never || this.excluded.contains(name)) {
			logger.info("This instance stays out of the election of '%s', as lock.leader.%s says".formatted(name,
					this.excluded.contains(name) ? "excluded" : "participation"));
			return Candidacy.NONE;
		}
		if (this.always || methods.isEmpty()) {
			return Candidacy.PERMANENT;
		}
		boolean scheduling = this.beanFactory.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true,
				false).length > 0;
		List<Method> idle = methods.stream()
			.filter((method) -> !schedules(method).isEmpty() && (!scheduling || isDisabled(method)))
			.toList();
		if (idle.size() == methods.size() && !hasOtherWork && idle.stream()
			.noneMatch((method) -> AnnotatedElementUtils.hasAnnotation(method, EventListener.class))) {
			logger.info(("This instance does not take part in the election of '%s', because it does not "
					+ "schedule %s. To take part anyway, set lock.leader.participation=always")
				.formatted(name, idle.stream().map(LeaderCandidacies::describe).toList()));
			return Candidacy.DURING_CALLS;
		}
		if (hasRivals) {
			idle.stream().filter((method) -> !isDisabled(method)).forEach((method) -> reportNeglected(name, method));
		}
		return Candidacy.PERMANENT;
	}

	private void reportNeglected(String name, Method method) {
		this.reporter.refuse(Risk.LEADER_WITHOUT_SCHEDULING, describe(method),
				("this instance has no scheduling, but takes part in the election of '%s' "
						+ "because of other work. While it leads, no instance runs the method")
					.formatted(name),
				"Add @EnableScheduling, give the method an election of its own, or set lock.leader.excluded=" + name);
	}

	private boolean isDisabled(Method method) {
		return schedules(method).stream().allMatch(this::isDisabled);
	}

	private boolean isDisabled(Scheduled schedule) {
		try {
			return Scheduled.CRON_DISABLED
				.equals(new EmbeddedValueResolver(this.beanFactory).resolveStringValue(schedule.cron()));
		}
		catch (RuntimeException ex) {
			// An instance without scheduling does not need the properties of a schedule
			return false;
		}
	}

	private static Set<Scheduled> schedules(Method method) {
		return AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class);
	}

	private static String describe(Method method) {
		return ClassUtils.getShortName(method.getDeclaringClass()) + "#" + method.getName();
	}

}
