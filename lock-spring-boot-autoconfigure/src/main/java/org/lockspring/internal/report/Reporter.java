package org.lockspring.internal.report;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;

/**
 * Decides what becomes of a {@link Report}: nothing if it is intended, and otherwise one
 * WARN or an exception, and an entry in the endpoint. Events, such as a lost lease, are
 * ordinary log lines instead. Thread-safe.
 */
public final class Reporter implements AopInfrastructureBean {

	/** The manual names the logger of the package {@code assumption}. */
	private static final Log logger = LogFactory.getLog("org.lockspring.assumption.LockMistakes");

	/** Calls must not fill the memory or the log, and one risk must not hide others. */
	private static final int MAX_PER_RISK = 1000;

	private static final String NEEDS_BEAN = ", and use a bean in place of the object that was created by hand, "
			+ "such as a LockTemplate: only beans follow the properties";

	private final boolean failing;

	private final BiPredicate<Risk, String> intended;

	private final boolean followsProperties;

	private final Map<List<Object>, Report> found = new LinkedHashMap<>();

	private final Map<Risk, Integer> counts = new EnumMap<>(Risk.class);

	/** This reporter, or that of the application which it has joined. */
	private volatile Reporter target = this;

	/** Create a reporter with the default settings, until it joins an application. */
	public Reporter() {
		this(true, (risk, name) -> false, false);
	}

	/**
	 * Create the reporter of an application.
	 * @param intended tells whether a risk is declared for a {@linkplain Report#names()
	 * name}
	 */
	public Reporter(boolean failing, BiPredicate<Risk, String> intended) {
		this(failing, intended, true);
	}

	private Reporter(boolean failing, BiPredicate<Risk, String> intended, boolean followsProperties) {
		this.failing = failing;
		this.intended = intended;
		this.followsProperties = followsProperties;
	}

	/**
	 * Pass all reports to the application's bean. This is for the types that applications
	 * create themselves, whose public constructors cannot receive it.
	 */
	public void join(BeanFactory beanFactory) {
		beanFactory.getBeanProvider(Reporter.class).ifAvailable((bean) -> this.target = bean);
	}

	/** Report an error, as {@link #report(Report)} does. */
	public void refuse(Risk risk, String subject, String problem, String remedy) {
		report(new Report(risk, true, subject, problem, remedy));
	}

	/** Report a warning, which never fails anything. */
	public void warn(Risk risk, String subject, String problem, String remedy) {
		report(new Report(risk, false, subject, problem, remedy));
	}

	/**
	 * Report what a check has found.
	 * @throws org.lockspring.InvalidLockDefinitionException each time, if it is an error
	 * and mistakes fail
	 */
	public void report(Report report) {
		report(report, report.error() && isFailing());
	}

	/**
	 * Report what {@code lock.on-mistake} does not decide: it has a property of its own,
	 * or comes too late to stop anything.
	 * @param fail whether to throw an exception instead of logging
	 */
	public void report(Report report, boolean fail) {
		report(report, fail, identity(report));
	}

	private void report(Report report, boolean fail, List<Object> identity) {
		if (isIntended(report.risk(), report.names())) {
			return;
		}
		boolean first = this.target.remember(identity, report);
		if (fail) {
			throw report.failure(choices(report));
		}
		if (first) {
			logger.warn(report.message(choices(report))
					+ ((report.error() && !isFailing()) ? ". (Without lock.on-mistake=warn, this is an error.)" : ""));
		}
	}

	/**
	 * Report a warning whose consequences differ between calls. Only the first report of
	 * a case is a WARN. A later one that says more replaces it in the endpoint.
	 * @param which tells the cases of a risk apart, and contains no argument of a call
	 */
	public void reportOnce(Report report, Object which) {
		List<Object> identity = List.of(report.risk(), which);
		report(report, false, identity);
		if (this.target.extend(identity, report)) {
			logger.info(report.message(choices(report)));
		}
	}

	private String choices(Report report) {
		return report.choices() + (this.target.followsProperties ? "" : NEEDS_BEAN);
	}

	public boolean isFailing() {
		return this.target.failing;
	}

	public boolean isIntended(Risk risk, List<String> names) {
		return names.stream().anyMatch((name) -> this.target.intended.test(risk, name));
	}

	/** Return whether a report would have an effect, and so is worth a query. */
	public boolean wants(Report report) {
		return !isIntended(report.risk(), report.names())
				&& ((report.error() && isFailing()) || !this.target.knows(report));
	}

	/** Forget a report that no longer applies, so that it is logged if it returns. */
	public void withdraw(Report report) {
		this.target.forget(report);
	}

	/** Return the reports, in the order in which they were found. */
	public List<Report> reports() {
		Reporter owner = this.target;
		synchronized (owner) {
			return List.copyOf(owner.found.values());
		}
	}

	private synchronized boolean remember(List<Object> identity, Report report) {
		if (this.counts.getOrDefault(report.risk(), 0) >= MAX_PER_RISK
				|| this.found.putIfAbsent(identity, report) != null) {
			return false;
		}
		this.counts.merge(report.risk(), 1, Integer::sum);
		return true;
	}

	private synchronized boolean extend(List<Object> identity, Report report) {
		Report known = this.found.get(identity);
		return known != null && known.problem().length() < report.problem().length()
				&& this.found.replace(identity, known, report);
	}

	private synchronized boolean knows(Report report) {
		return this.found.containsKey(identity(report));
	}

	private synchronized void forget(Report report) {
		if (this.found.remove(identity(report)) != null) {
			this.counts.merge(report.risk(), -1, Integer::sum);
		}
	}

	private static List<Object> identity(Report report) {
		return List.of(report.risk(), report.error(), report.subject(), report.problem());
	}

}
