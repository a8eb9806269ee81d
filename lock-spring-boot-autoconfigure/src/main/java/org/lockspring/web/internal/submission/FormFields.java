package org.lockspring.web.internal.submission;

import java.net.URLDecoder;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/** Reads a query or a form. Unlike Spring's converters, it rejects no text. */
final class FormFields {

	private FormFields() {
	}

	static Map<String, List<String>> parse(@Nullable String text, Charset charset) {
		Map<String, List<String>> fields = new LinkedHashMap<>();
		for (String pair : pairs(text)) {
			String[] parts = pair.split("=", 2);
			fields.computeIfAbsent(decode(parts[0], charset), (name) -> new ArrayList<>())
				.add((parts.length > 1) ? decode(parts[1], charset) : "");
		}
		return fields;
	}

	static int count(@Nullable String text) {
		return pairs(text).length;
	}

	private static String[] pairs(@Nullable String text) {
		return StringUtils.tokenizeToStringArray(text, "&", false, true);
	}

	private static String decode(String text, Charset charset) {
		try {
			return URLDecoder.decode(text, charset);
		}
		catch (IllegalArgumentException ex) {
			return text;
		}
	}

}
