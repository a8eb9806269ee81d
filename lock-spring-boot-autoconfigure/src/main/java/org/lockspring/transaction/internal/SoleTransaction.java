package org.lockspring.transaction.internal;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.stream.Collectors;

import org.springframework.util.ClassUtils;

/**
 * The one transaction that a critical section consists of. A lock request carries its
 * {@link #text()}, because requests pass through templates of the application.
 *
 * @param name the name that Spring gives the transaction
 * @param variant tells apart transactions that have the same name but other attributes,
 * such as those of overloaded methods
 */
public record SoleTransaction(String name, String variant) {

	/** Return the transaction that Spring begins for a method. */
	public static SoleTransaction of(Method method, Class<?> type) {
		return new SoleTransaction(ClassUtils.getQualifiedMethodName(method, type),
				Arrays.stream(method.getParameterTypes()).map(Class::getName).collect(Collectors.joining(",")));
	}

	/**
	 * Return whether a request declares a transaction.
	 * @param text the {@link #text()} in the request, or a plain name
	 * @param name the name of the transaction
	 */
	public static boolean declares(String text, String name) {
		return text.equals(name) || (text.lastIndexOf('(') == name.length() && text.startsWith(name));
	}

	public String text() {
		return this.name + "(" + this.variant + ")";
	}

}
