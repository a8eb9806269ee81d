package org.lockspring.autoconfigure.internal.check;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.context.properties.BoundConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The names with 'lock' that an application binds, or mentions in an annotation, a
 * condition or a placeholder. Finding them creates no bean, but inspects the class of
 * every bean.
 */
final class UsedProperties {

	private static final Pattern NAME = Pattern
		.compile("(?i)\\b(spring[._])?lock[\\w.-]*\\p{Alnum}|(?<=\\$\\{)lock\\b");

	private final Set<PropertyWords> names = new HashSet<>();

	/** The names that any bean has bound, including the library's beans. */
	private final Set<PropertyWords> bound = new HashSet<>();

	/** The application owns every name below these. */
	private final List<PropertyWords> prefixes = new ArrayList<>();

	UsedProperties(ConfigurableListableBeanFactory beanFactory, ConfigurableEnvironment environment,
			List<KnownProperty> known) {
		beanFactory.getBeanProvider(BoundConfigurationProperties.class)
			.ifAvailable((all) -> all.getAll().keySet().forEach((name) -> this.bound.add(PropertyWords.of(name))));
		ConditionEvaluationReport report = ConditionEvaluationReport.find(beanFactory);
		if (report != null) {
			report.getConditionAndOutcomesBySource()
				.values()
				.forEach((outcomes) -> outcomes.forEach((each) -> addMentions(each.getOutcome().toString())));
		}
		environment.getPropertySources().forEach(this::addPlaceholders);
		for (String bean : beanFactory.getBeanDefinitionNames()) {
			try {
				Class<?> type = beanFactory.getType(bean, false);
				if (type != null) {
					addPrefixes(beanFactory.findAnnotationOnBean(bean, ConfigurationProperties.class, false), type,
							known);
					elements(ClassUtils.getUserClass(type)).forEach(this::addAnnotations);
				}
			}
			catch (RuntimeException | LinkageError ex) {
				LogFactory.getLog(UsedProperties.class).debug("Bean '" + bean + "' cannot be inspected", ex);
			}
		}
	}

	/**
	 * Return whether the application uses a name.
	 * @param variable whether it is an environment variable, whose separators are
	 * ambiguous
	 */
	boolean contains(PropertyWords name, boolean variable) {
		return isShared(name) || Stream.concat(this.names.stream(), this.bound.stream())
			.anyMatch((used) -> variable ? used.letters().equals(name.letters()) : used.equals(name));
	}

	/** Return whether the application reads one of the library's names too. */
	boolean isShared(PropertyWords name) {
		return this.prefixes.stream().anyMatch(name::isWithin) || this.names.contains(name);
	}

	private void addPlaceholders(PropertySource<?> source) {
		if (source instanceof EnumerablePropertySource<?> enumerable) {
			for (String name : enumerable.getPropertyNames()) {
				if (enumerable.getProperty(name) instanceof CharSequence value && value.toString().contains("${")) {
					addMentions(value);
				}
			}
		}
	}

	/** A lazy bean is not bound yet. Under a prefix that we share, it owns its fields. */
	private void addPrefixes(@Nullable ConfigurationProperties annotation, Class<?> type, List<KnownProperty> known) {
		// All of the library's own beans are infrastructure
		if (annotation == null || AopInfrastructureBean.class.isAssignableFrom(type)) {
			return;
		}
		PropertyWords prefix = PropertyWords.of(annotation.prefix());
		if (known.stream().anyMatch((property) -> PropertyWords.of(property.name()).isWithin(prefix))) {
			ReflectionUtils.doWithFields(type,
					(field) -> this.prefixes.add(PropertyWords.of(annotation.prefix() + "." + field.getName())));
		}
		else {
			this.prefixes.add(prefix);
		}
	}

	private static List<AnnotatedElement> elements(Class<?> type) {
		List<AnnotatedElement> elements = new ArrayList<>(List.of(type));
		ReflectionUtils.doWithFields(type, elements::add);
		Stream
			.<Executable>concat(Stream.of(type.getDeclaredConstructors()),
					Stream.of(ReflectionUtils.getAllDeclaredMethods(type)))
			.forEach((executable) -> {
				elements.add(executable);
				elements.addAll(List.of(executable.getParameters()));
			});
		return elements;
	}

	private void addAnnotations(AnnotatedElement element) {
		MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY)
			.stream()
			.map(MergedAnnotation::synthesize)
			.map(Annotation::toString)
			.forEach(this::addMentions);
	}

	private void addMentions(CharSequence text) {
		NAME.matcher(text).results().forEach((found) -> this.names.add(PropertyWords.of(found.group())));
	}

}
