package org.lockspring.assumption;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.assumption.LockAssumptions.Result;
import org.lockspring.backend.Assumption.Finding;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;

/**
 * Receives every definition or property that is valid, but does not protect what its
 * author expects, and reacts as {@code lock.on-mistake} says. Thread-safe.
 *
 * @since 0.1.0
 */
public final class LockMistakes implements AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LockMistakes.class);

	/** Calls report mistakes too, and must not fill the memory or the log. */
	private static final int MAX_REMEMBERED = 1000;

	private final OnMistake reaction;

	private final Map<String, Result> found = new LinkedHashMap<>();

	/**
	 * Create an instance.
	 * @param reaction what happens to a mistake
	 */
	public LockMistakes(OnMistake reaction) {
		this.reaction = reaction;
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
		String statement = subject + ": " + problem;
		if (remember(statement, remedy, Finding.VIOLATED) && this.reaction == OnMistake.WARN) {
			logger.warn(statement + ". " + remedy + ". (With lock.on-mistake=fail, this is an error.)");
		}
		if (this.reaction == OnMistake.FAIL) {
			throw new InvalidLockDefinitionException(subject, problem, remedy);
		}
	}

	/**
	 * Report what may be a mistake. It is logged once, and fails nothing.
	 * @param subject as for {@link #report}
	 * @param problem as for {@link #report}
	 * @param remedy as for {@link #report}
	 */
	public void suspect(String subject, String problem, String remedy) {
		String statement = subject + ": " + problem;
		if (remember(statement, remedy, Finding.UNCHECKED)) {
			logger.warn(statement + ". " + remedy);
		}
	}

	private synchronized boolean remember(String statement, String remedy, Finding finding) {
		return this.found.size() < MAX_REMEMBERED && this.found.putIfAbsent(statement,
				new Result("mistake", statement, finding, "", Map.of(), remedy)) == null;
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
	public synchronized List<Result> listWithSuspected() {
		return List.copyOf(this.found.values());
	}

}
