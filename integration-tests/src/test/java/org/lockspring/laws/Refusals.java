package org.lockspring.laws;

import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.BeanFactory;

/**
 * Finds the mistakes for which applications have refused a program. It asks their
 * reporters, because a program or its rival may catch the exception, and an oracle may
 * take it for a documented limit.
 */
final class Refusals {

	private final List<Reporter> reporters;

	Refusals(BeanFactory... applications) {
		this.reporters = Stream.of(applications).map((application) -> application.getBean(Reporter.class)).toList();
	}

	/**
	 * Run a program, and return its verdict unless it was wrongly refused.
	 * @param mistakes those that the program really makes
	 */
	Verdict check(Set<Risk> mistakes, Supplier<Verdict> program) {
		this.reporters.forEach((reporter) -> errors(reporter).forEach(reporter::withdraw));
		Verdict verdict = program.get();
		return this.reporters.stream()
			.flatMap(Refusals::errors)
			.filter((error) -> !mistakes.contains(error.risk()))
			.findFirst()
			.map((error) -> Verdict.violates("refusal as " + error.risk().id(), error.statement()))
			.orElse(verdict);
	}

	/** Return whether the last program was refused for a mistake. */
	boolean include(Risk mistake) {
		return this.reporters.stream().flatMap(Refusals::errors).anyMatch((error) -> error.risk() == mistake);
	}

	private static Stream<Report> errors(Reporter reporter) {
		return reporter.reports().stream().filter(Report::error);
	}

}
