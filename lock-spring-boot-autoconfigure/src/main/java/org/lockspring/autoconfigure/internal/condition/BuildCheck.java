package org.lockspring.autoconfigure.internal.condition;

import java.util.ArrayList;
import java.util.List;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.backend.LockBackend;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Compares the properties with those of an ahead-of-time build. It runs before the
 * ordinary beans are created, because a difference may be why one of them fails. Only the
 * code that {@link ConditionInputs} generates creates it.
 */
final class BuildCheck implements BeanFactoryInitializer<ListableBeanFactory>, AopInfrastructureBean {

	private static final String ENABLED = "lock.enabled";

	private final Environment environment;

	private final List<Built> inputs = new ArrayList<>();

	BuildCheck(Environment environment) {
		this.environment = environment;
	}

	void add(String property, ConditionInput input, String value) {
		this.inputs.add(new Built(property, input, value));
	}

	@Override
	public void initialize(ListableBeanFactory beanFactory) {
		for (Built built : this.inputs) {
			String now = current(built);
			if (!isSame(built, now, beanFactory)) {
				report(built, now, beanFactory.getBean(Reporter.class));
			}
		}
	}

	private String current(Built built) {
		try {
			return built.input().read(Binder.get(this.environment), built.property());
		}
		catch (BindException ex) {
			return "invalid"; // no reason to stop, unless a bean needs the value
		}
	}

	private static boolean isSame(Built built, String now, ListableBeanFactory beanFactory) {
		return now.equals(built.value()) || switch (built.input()) {
			case ON_BY_DEFAULT, OFF_BY_DEFAULT -> built.input().isOn(now) == built.input().isOn(built.value());
			case BACKEND -> (now.equals(ConditionInput.NOT_SET) && isDefault(built.value(), beanFactory))
					|| (built.value().equals(ConditionInput.NOT_SET) && isDefault(now, beanFactory));
			case TEXT, LIST, NON_EMPTY_LIST -> false;
		};
	}

	/** The backend 'memory' exists only because the build has named it. */
	private static boolean isDefault(String backend, ListableBeanFactory beanFactory) {
		if (backend.equals(LockBackendType.MEMORY.backendName())) {
			return false;
		}
		LockBackend only = beanFactory.getBeanProvider(LockBackend.class).getIfUnique();
		return only != null && only.name().equals(backend);
	}

	private static void report(Built built, String now, Reporter reporter) {
		String difference = "it is %s, but was %s when the application was built ahead of time".formatted(now,
				built.value());
		if (built.property().equals(ENABLED) && !built.input().isOn(built.value())) {
			String problem = difference + ". The build has fixed the locks in the memory of this process, so other "
					+ "instances can run the same code at the same time";
			String remedy = "Build the application again without lock.enabled=false. For local development, "
					+ "run it with lock.enabled=false";
			throw new InvalidLockDefinitionException(ENABLED, problem, remedy);
		}
		// The application then has more protection than it asks for
		boolean turnedOff = built.input().isSwitch() && !built.input().isOn(now);
		reporter.report(new Report(Risk.CHANGED_AFTER_BUILD, !turnedOff, built.property(),
				difference + ". The build has fixed the beans that depend on it, so they ignore the change",
				"Build the application again, and let the ahead-of-time processing see this setting too"));
	}

	/** The value that a condition has read during the build. */
	record Built(String property, ConditionInput input, String value) {
	}

}
