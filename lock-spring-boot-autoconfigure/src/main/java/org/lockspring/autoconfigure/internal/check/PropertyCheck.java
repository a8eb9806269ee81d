package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.StartCheck;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.function.SingletonSupplier;

/**
 * Checks the names and the values of the properties at startup.
 *
 * @param namespace the locks' namespace; {@code null} if the locks are disabled, or their
 * beans have failed
 */
public record PropertyCheck(ConfigurableEnvironment environment, ConfigurableListableBeanFactory beanFactory,
		@Nullable String namespace, Reporter reporter) implements StartCheck {

	@Override
	public void check(Mistakes mistakes) {
		List<KnownProperty> known = KnownProperty.all();
		Supplier<UsedProperties> used = SingletonSupplier
			.of(() -> new UsedProperties(this.beanFactory, this.environment, known));
		if (!known.isEmpty()) {
			new PropertyNameCheck(known, this.environment, used).check(this.reporter, mistakes);
		}
		PropertyValueCheck values = new PropertyValueCheck(this.environment, Binder.get(this.environment), used,
				this.reporter);
		mistakes.checkEach(known, values::checkNumber);
		// A developer's machine lacks the variables of a deployment, and has no store
		if (this.namespace != null) {
			mistakes.checkEach(known, values::checkText);
			values.checkNamespace(this.namespace);
		}
	}

}
