package org.lockspring.internal.report;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;

/** The base of the public bean behind which the reporter of an application hides. */
public abstract class ReporterView implements BeanFactoryAware {

	final Reporter reporter;

	protected ReporterView(Reporter reporter) {
		this.reporter = reporter;
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		beanFactory.getBeanProvider(Declarations.class).ifUnique(this.reporter::accept);
	}

}
