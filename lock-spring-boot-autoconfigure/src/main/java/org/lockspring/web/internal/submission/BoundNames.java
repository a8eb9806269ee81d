package org.lockspring.web.internal.submission;

import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.MethodParameter;
import org.springframework.http.HttpEntity;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RequestPart;

/**
 * The parts of a request that a method asks for by name. Such a part is content, even if
 * its name is {@linkplain IgnoredNames ignored} elsewhere, such as a parameter
 * {@code timestamp}.
 *
 * @param headers in lower case
 * @param cookies in lower case
 * @param parameters without case and separators, which binders may translate
 * @param allParameters whether an argument is the map of all parameters
 * @param body whether an argument is the body
 */
record BoundNames(Set<String> headers, Set<String> cookies, Set<String> parameters, boolean allParameters,
		boolean body) {

	static BoundNames of(List<MethodParameter> arguments) {
		Set<String> headers = new HashSet<>();
		Set<String> cookies = new HashSet<>();
		Set<String> parameters = new HashSet<>();
		boolean all = false;
		boolean body = false;
		for (MethodParameter argument : arguments) {
			argument.initParameterNameDiscovery(new DefaultParameterNameDiscoverer());
			Class<?> type = argument.getParameterType();
			RequestHeader header = argument.getParameterAnnotation(RequestHeader.class);
			CookieValue cookie = argument.getParameterAnnotation(CookieValue.class);
			RequestParam parameter = argument.getParameterAnnotation(RequestParam.class);
			RequestPart part = argument.getParameterAnnotation(RequestPart.class);
			if (header != null) {
				headers.add(name(argument, header.name()));
			}
			else if (cookie != null) {
				cookies.add(name(argument, cookie.name()));
			}
			else if (argument.hasParameterAnnotation(RequestBody.class) || HttpEntity.class.isAssignableFrom(type)) {
				body = true;
			}
			else {
				all |= parameter != null && Map.class.isAssignableFrom(type);
				parameters.add(root(
						name(argument, (parameter != null) ? parameter.name() : (part != null) ? part.name() : "")));
				ReflectionUtils.doWithFields(type, (field) -> parameters.add(root(field.getName())),
						(field) -> !Modifier.isStatic(field.getModifiers()) && !ValueDigest.isOfTheJdk(type));
			}
		}
		return new BoundNames(headers, cookies, parameters, all, body);
	}

	boolean hasParameter(String name) {
		return this.parameters.contains(root(name));
	}

	private static String name(MethodParameter argument, String declared) {
		return (declared.isEmpty() ? String.valueOf(argument.getParameterName()) : declared).toLowerCase(Locale.ROOT);
	}

	/** {@code order_lines[0].count} is bound to the field {@code orderLines}. */
	private static String root(String name) {
		return name.split("[.\\[]", 2)[0].replaceAll("[-_]", "").toLowerCase(Locale.ROOT);
	}

}
