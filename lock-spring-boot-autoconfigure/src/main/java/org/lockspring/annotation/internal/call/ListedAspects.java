package org.lockspring.annotation.internal.call;

import java.net.URL;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.aspectj.lang.annotation.Before;
import org.aspectj.lang.annotation.DeclarePrecedence;
import org.aspectj.weaver.loadtime.definition.Definition;
import org.aspectj.weaver.loadtime.definition.DocumentParser;

import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingFunction;
import org.springframework.util.function.ThrowingSupplier;

/**
 * The aspects that {@code aop.xml} lists for load-time weaving. Unlike around advice,
 * before advice leaves no trace in the structure of a woven class.
 */
final class ListedAspects {

	private ListedAspects() {
	}

	/**
	 * Return the application's aspects that have before advice, unless a declaration
	 * names them in front of the lock's aspect.
	 */
	static List<String> withUnorderedBeforeAdvice(ClassLoader loader) {
		List<Definition> files = Collections
			.list(ThrowingSupplier.of(() -> loader.getResources("META-INF/aop.xml")).get())
			.stream()
			.map(ThrowingFunction.<URL, Definition>of(DocumentParser::parse))
			.toList();
		List<Class<?>> aspects = files.stream()
			.flatMap((file) -> file.getAspectClassNames().stream())
			.filter((name) -> !name.startsWith("org.springframework.") && ClassUtils.isPresent(name, loader))
			.<Class<?>>map((name) -> ClassUtils.resolveClassName(name, loader))
			.toList();
		List<String> declarations = Stream.concat(
				files.stream().flatMap((file) -> file.getConcreteAspects().stream()).map((aspect) -> aspect.precedence),
				aspects.stream()
					.map((aspect) -> aspect.getAnnotation(DeclarePrecedence.class))
					.filter(Objects::nonNull)
					.map(DeclarePrecedence::value))
			.filter(Objects::nonNull)
			.toList();
		return aspects.stream()
			.filter((aspect) -> Stream.of(aspect.getMethods())
				.anyMatch((advice) -> advice.isAnnotationPresent(Before.class)))
			.filter((aspect) -> declarations.stream().noneMatch(precedes(aspect).asPredicate()))
			.map(Class::getName)
			.toList();
	}

	private static Pattern precedes(Class<?> aspect) {
		return Pattern
			.compile("(\\b" + Pattern.quote(aspect.getSimpleName()) + "\\b|\\*).*,.*\\bDistributedLockAspect\\b");
	}

}
