package org.lockspring.internal;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * Something that a lock does not protect. The subject and the problem identify it, so
 * they contain no key.
 *
 * @param names each declares the gap as intended, and the report suggests the first
 * @param certain {@code false} for a guess, which never fails anything
 * @param subject a method, a transaction or a bean
 * @param problem what is wrong and its consequence, a clause without a period
 * @param remedy one or more sentences without the last period
 */
public record Gap(List<String> names, boolean certain, String subject, String problem, String remedy) {

	/**
	 * Return the names that exist, or else {@code unnamed}. Parameter lists are left out,
	 * because their commas would split a property.
	 */
	public static List<String> namesOf(@Nullable String... candidates) {
		List<String> names = Stream.of(candidates)
			.filter(StringUtils::hasText)
			.map((name) -> String.valueOf(name).split("[(,]", 2)[0])
			.toList();
		return names.isEmpty() ? List.of("unnamed") : names;
	}

}
