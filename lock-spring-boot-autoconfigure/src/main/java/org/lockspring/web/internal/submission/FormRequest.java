package org.lockspring.web.internal.submission;

import java.util.Collections;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * Appends the fields of a form to the container's parameters. Those are never cached,
 * because a dispatch adds its own query below this wrapper.
 */
abstract class FormRequest extends HttpServletRequestWrapper {

	FormRequest(HttpServletRequest request) {
		super(request);
	}

	/** Return the fields that the container lacks, because the guard has read them. */
	abstract Map<String, List<String>> form();

	@Override
	public Map<String, String[]> getParameterMap() {
		Map<String, List<String>> form = form();
		if (form.isEmpty()) {
			return super.getParameterMap();
		}
		Map<String, String[]> all = new LinkedHashMap<>(super.getParameterMap());
		form.forEach(
				(name, values) -> all.merge(name, values.toArray(String[]::new), StringUtils::concatenateStringArrays));
		return Collections.unmodifiableMap(all);
	}

	@Override
	public Enumeration<String> getParameterNames() {
		return form().isEmpty() ? super.getParameterNames() : Collections.enumeration(getParameterMap().keySet());
	}

	@Override
	public String @Nullable [] getParameterValues(String name) {
		List<String> posted = form().get(name);
		String[] values = super.getParameterValues(name);
		return (posted != null) ? StringUtils.concatenateStringArrays(values, posted.toArray(String[]::new)) : values;
	}

	@Override
	public @Nullable String getParameter(String name) {
		List<String> posted = form().get(name);
		String value = super.getParameter(name);
		return (value == null && posted != null) ? posted.get(0) : value;
	}

}
