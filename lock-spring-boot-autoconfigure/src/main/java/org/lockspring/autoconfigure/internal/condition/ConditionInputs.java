package org.lockspring.autoconfigure.internal.condition;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

import javax.lang.model.element.Modifier;

import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aot.generate.GeneratedMethod;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotContribution;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.javapoet.MethodSpec;

/**
 * Reads properties for the conditions. An application that is built ahead of time does
 * not evaluate them again, so its generated code passes what they have read to a
 * {@link BuildCheck}.
 */
public final class ConditionInputs implements BeanFactoryInitializationAotProcessor, AopInfrastructureBean {

	private static final String BEAN = "distributedLockConditionInputs";

	private final Map<String, BuildCheck.Built> found = new LinkedHashMap<>();

	static String read(ConditionContext context, String property, ConditionInput input) {
		String value = input.read(Binder.get(context.getEnvironment()), property);
		ConfigurableListableBeanFactory beanFactory = context.getBeanFactory();
		if (beanFactory != null && property.startsWith("lock.")) {
			if (!beanFactory.containsSingleton(BEAN)) {
				beanFactory.registerSingleton(BEAN, new ConditionInputs());
			}
			((ConditionInputs) Objects.requireNonNull(beanFactory.getSingleton(BEAN))).found.put(property,
					new BuildCheck.Built(property, input, value));
		}
		return value;
	}

	public static boolean isSet(ConditionContext context, String property, ConditionInput input) {
		return !read(context, property, input).equals(ConditionInput.NOT_SET);
	}

	static boolean names(ConditionContext context, LockBackendType backend) {
		return backend.isNamedBy((property) -> read(context, property, ConditionInput.BACKEND));
	}

	@Override
	public @Nullable BeanFactoryInitializationAotContribution processAheadOfTime(
			ConfigurableListableBeanFactory beanFactory) {
		if (!beanFactory.containsSingleton(BEAN)) {
			return null; // a child context, such as that of the management server
		}
		return (generation, code) -> {
			// A class in this package, where the check is visible
			GeneratedMethod method = generation.getGeneratedClasses()
				.addForFeatureComponent("Registration", BuildCheck.class, (type) -> type.addModifiers(Modifier.PUBLIC))
				.getMethods()
				.add("register", this::generate);
			code.addInitializer(method.toMethodReference());
		};
	}

	private void generate(MethodSpec.Builder method) {
		method.addModifiers(Modifier.PUBLIC, Modifier.STATIC)
			.addParameter(DefaultListableBeanFactory.class, "beanFactory")
			.addParameter(Environment.class, "environment")
			.addStatement("$1T check = new $1T(environment)", BuildCheck.class);
		this.found.values()
			.forEach((built) -> method.addStatement("check.add($S, $T.$L, $S)", built.property(), ConditionInput.class,
					built.input().name(), built.value()));
		method.addStatement("beanFactory.registerSingleton($S, check)", "distributedLockBuildCheck");
	}

}
