package org.lockspring.internal.report;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.internal.Memo;

import org.springframework.beans.factory.BeanCreationNotAllowedException;
import org.springframework.beans.factory.BeanFactory;

/**
 * Decides what becomes of a {@link Report}: nothing if it is intended, and otherwise one
 * WARN or an exception, and an entry in the endpoint. Events, such as a lost lease, are
 * ordinary log lines instead. Thread-safe.
 */
public final class Reporter {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.assumption.LockMistakes");

	/** Calls must not fill the memory or the log, and one risk must not hide others. */
	private static final int MAX_PER_RISK = 1000;

	private static final String BEAN = "distributedLockMistakes";

	private final boolean failing;

	private final Map<List<Object>, Report> found = new LinkedHashMap<>();

	private final Map<Risk, Integer> counts = new EnumMap<>(Risk.class);

	private volatile Declarations declarations = (risk, name) -> false;

	/** Supplies this reporter, or that of the application which it has joined. */
	private volatile Supplier<Reporter> target = () -> this;

	/** Create a reporter that only warns, unless it joins an application. */
	public Reporter() {
		this(false);
	}

	public Reporter(boolean failing) {
		this.failing = failing;
	}

	public static Reporter of(BeanFactory beanFactory) {
		Reporter reporter = new Reporter();
		reporter.join(beanFactory);
		return reporter;
	}

	public static Reporter of(ReporterView view) {
		// An application's test may mock the bean
		return Objects.requireNonNullElseGet(view.reporter, Reporter::new);
	}

	/** Return the reporter among the participants of a template, or a new one. */
	public static Reporter among(Supplier<? extends List<?>> participants) {
		Reporter reporter = new Reporter();
		reporter.target = Memo.of(() -> participants.get()
			.stream()
			.filter(ReporterView.class::isInstance)
			.map((view) -> of((ReporterView) view))
			.findFirst()
			.orElse(reporter));
		return reporter;
	}

	/** Pass all reports to an application, whose bean is created at the first one. */
	public void join(BeanFactory beanFactory) {
		this.target = Memo.of(() -> {
			try {
				// A search by type can create beans, for which a client's event loop must
				// not wait
				ReporterView view = beanFactory.containsBean(BEAN) ? beanFactory.getBean(BEAN, ReporterView.class)
						: beanFactory.getBeanProvider(ReporterView.class).getIfAvailable();
				return (view != null) ? of(view) : this;
			}
			catch (BeanCreationNotAllowedException ex) {
				return this; // a report must not break a lock during the shutdown
			}
		});
	}

	public void accept(Declarations declarations) {
		this.declarations = declarations;
	}

	/** Report a certain mistake, as {@link #report(Report)} does. */
	public void report(Risk risk, String subject, String problem, String remedy) {
		report(new Report(risk, true, subject, problem, remedy));
	}

	/** Report what may be a mistake, which never fails anything. */
	public void suspect(Risk risk, String subject, String problem, String remedy) {
		report(new Report(risk, false, subject, problem, remedy));
	}

	/**
	 * Report what a check has found.
	 * @throws org.lockspring.InvalidLockDefinitionException each time, if it is certain
	 * and mistakes fail
	 */
	public void report(Report report) {
		report(report, report.certain() && isFailing());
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
		boolean first = this.target.get().remember(identity, report);
		if (fail) {
			throw report.failure(report.choices());
		}
		if (first) {
			logger.warn(report.message()
					+ ((report.certain() && !isFailing()) ? ". (With lock.on-mistake=fail, this is an error.)" : ""));
		}
	}

	/**
	 * Report a suspected mistake whose consequences differ between calls. Only the first
	 * report of a case is a WARN. A later one that says more replaces it in the endpoint.
	 * @param which tells the cases of a risk apart, and contains no argument of a call
	 */
	public void reportOnce(Report report, Object which) {
		List<Object> identity = List.of(report.risk(), which);
		report(report, false, identity);
		if (this.target.get().extend(identity, report)) {
			logger.info(report.message());
		}
	}

	public boolean isFailing() {
		return this.target.get().failing;
	}

	public boolean isIntended(Risk risk, List<String> names) {
		Declarations declared = this.target.get().declarations;
		return names.stream().anyMatch((name) -> declared.cover(risk, name));
	}

	/** Return whether a report would have an effect, and so is worth a query. */
	public boolean wants(Report report) {
		return !isIntended(report.risk(), report.names())
				&& ((report.certain() && isFailing()) || !this.target.get().knows(report));
	}

	/** Forget a report that no longer applies, so that it is logged if it returns. */
	public void withdraw(Report report) {
		this.target.get().forget(report);
	}

	/** Return the reports, in the order in which they were found. */
	public List<Report> reports() {
		Reporter owner = this.target.get();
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
		return List.of(report.risk(), report.certain(), report.subject(), report.problem());
	}

}
