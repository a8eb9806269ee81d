package org.lockspring.assumption;

import java.util.List;
import java.util.Map;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.assumption.LockAssumptions.Result;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.internal.base.report.Declarations;
import org.lockspring.internal.base.report.Reporter;
import org.lockspring.internal.base.report.ReporterView;
import org.lockspring.internal.base.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;

/**
 * Receives every definition or property that is valid, but does not protect what its
 * author expects, and reacts as {@code lock.on-mistake} says. As a participant of a
 * template, it also receives the mistakes that calls reveal. Thread-safe.
 *
 * @since 0.1.0
 */
public final class LockMistakes extends ReporterView
		implements LeaseParticipant, BeanFactoryAware, AopInfrastructureBean {

	private static final int MAX_LISTED = 1000;

	/**
	 * Create an instance.
	 * @param reaction what happens to a mistake
	 */
	public LockMistakes(OnMistake reaction) {
		super(new Reporter(reaction == OnMistake.FAIL));
	}

	/** Apply the properties below {@code lock.intended}. */
	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		beanFactory.getBeanProvider(Declarations.class).ifUnique(Reporter.of(this)::accept);
	}

	/**
	 * Return the instance of an application.
	 * @param beanFactory the beans of the application
	 * @return its bean, or else a new instance that warns
	 */
	public static LockMistakes of(BeanFactory beanFactory) {
		return beanFactory.getBeanProvider(LockMistakes.class).getIfAvailable(() -> new LockMistakes(OnMistake.WARN));
	}

	/**
	 * Report a mistake. The same subject and problem are logged only once, so neither
	 * should contain the arguments of a call.
	 * @param subject {@code class#method} and the attribute, or a property
	 * @param problem what is wrong and its consequence, a clause without a period
	 * @param remedy the corrected text, and how to state that the present behavior is
	 * intended; one or more sentences without the last period
	 * @throws InvalidLockDefinitionException each time, if the reaction is
	 * {@link OnMistake#FAIL}
	 */
	public void report(String subject, String problem, String remedy) {
		Reporter.of(this).report(Risk.OF_THE_APPLICATION, subject, problem, remedy);
	}

	/**
	 * Report what may be a mistake. It is logged once, and fails nothing.
	 * @param subject as for {@link #report}
	 * @param problem as for {@link #report}
	 * @param remedy as for {@link #report}
	 */
	public void suspect(String subject, String problem, String remedy) {
		Reporter.of(this).suspect(Risk.OF_THE_APPLICATION, subject, problem, remedy);
	}

	/**
	 * Return the mistakes, in the form of broken assumptions whose source is
	 * {@code mistake}.
	 * @return the first 1000 mistakes, in the order in which they were found
	 */
	public List<Result> list() {
		return listWithSuspected().stream().filter((each) -> each.finding() == Finding.VIOLATED).toList();
	}

	/**
	 * As {@link #list()}, but with the {@linkplain #suspect suspected} mistakes, whose
	 * finding is unchecked.
	 * @return the first 1000 of both kinds, in the order in which they were found
	 */
	public List<Result> listWithSuspected() {
		// LockAssumptions lists these itself, with their current evidence
		return Reporter.of(this)
			.reports()
			.stream()
			.filter((report) -> report.risk() != Risk.UNMET_ASSUMPTION)
			.limit(MAX_LISTED)
			.map((report) -> new Result("mistake", report.statement(),
					report.certain() ? Finding.VIOLATED : Finding.UNCHECKED, "", Map.of(), report.choices()))
			.toList();
	}

}
