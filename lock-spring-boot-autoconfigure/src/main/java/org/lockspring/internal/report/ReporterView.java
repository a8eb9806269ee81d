package org.lockspring.internal.report;

/** The base of the public bean behind which the reporter of an application hides. */
public abstract class ReporterView {

	final Reporter reporter;

	protected ReporterView(Reporter reporter) {
		this.reporter = reporter;
	}

}
