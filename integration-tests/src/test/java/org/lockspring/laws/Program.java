package org.lockspring.laws;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A generated program: one value of each dimension, and the steps before, under and after
 * the lock. It prints as {@code JPA OUTER: READ [ WRITE ] THROW}, which is also how tests
 * spell it.
 */
record Program<S extends Enum<S>>(List<Enum<?>> settings, List<S> before, List<S> under, List<S> after) {

	/** Parse a program. A dimension that the text omits has its first value. */
	static <S extends Enum<S>> Program<S> parse(String text, List<Class<? extends Enum<?>>> dimensions,
			Class<S> steps) {
		List<List<String>> parts = Stream.of(text.split("[:\\[\\]]", -1))
			.map((part) -> Stream.of(part.split(" ", -1)).filter((word) -> !word.isEmpty()).toList())
			.toList();
		List<Enum<?>> settings = dimensions.stream()
			.<Enum<?>>map((dimension) -> Stream.<Enum<?>>of(dimension.getEnumConstants())
				.filter((value) -> parts.get(0).contains(value.name()))
				.findFirst()
				.orElse(dimension.getEnumConstants()[0]))
			.toList();
		assertThat(settings.stream().map(Enum::name)).as("settings of " + text)
			.doesNotHaveDuplicates()
			.containsAll(parts.get(0));
		List<List<S>> phases = parts.stream()
			.skip(1)
			.map((words) -> words.stream().map((word) -> Enum.valueOf(steps, word)).toList())
			.toList();
		return new Program<>(settings, phases.get(0), phases.get(1), phases.get(2));
	}

	<D extends Enum<D>> D get(Class<D> dimension) {
		return this.settings.stream().filter(dimension::isInstance).map(dimension::cast).findFirst().orElseThrow();
	}

	/** Return whether the program has any of these settings or steps. */
	boolean has(Enum<?>... values) {
		for (Enum<?> value : values) {
			if (this.settings.contains(value) || this.before.contains(value) || this.under.contains(value)
					|| this.after.contains(value)) {
				return true;
			}
		}
		return false;
	}

	Program<S> with(Enum<?> value) {
		return new Program<>(this.settings.stream()
			.<Enum<?>>map((present) -> value.getDeclaringClass().isInstance(present) ? value : present)
			.toList(), this.before, this.under, this.after);
	}

	/** Return the programs that have one step less, or one more default setting. */
	List<Program<S>> simpler() {
		List<Program<S>> simpler = new ArrayList<>();
		shorter(this.before)
			.forEach((steps) -> simpler.add(new Program<>(this.settings, steps, this.under, this.after)));
		shorter(this.under)
			.forEach((steps) -> simpler.add(new Program<>(this.settings, this.before, steps, this.after)));
		shorter(this.after)
			.forEach((steps) -> simpler.add(new Program<>(this.settings, this.before, this.under, steps)));
		chosen().forEach((value) -> simpler.add(with(first(value))));
		return simpler;
	}

	private Stream<List<S>> shorter(List<S> steps) {
		return IntStream.range(0, steps.size())
			.mapToObj((i) -> Stream.concat(steps.stream().limit(i), steps.stream().skip(i + 1L)).toList());
	}

	/** Return the pairs of settings, and of a setting and a step. */
	Set<List<Enum<?>>> pairs() {
		List<Enum<?>> values = new ArrayList<>(this.settings);
		Stream.of(this.before, this.under, this.after).forEach(values::addAll);
		Set<List<Enum<?>>> pairs = new HashSet<>();
		for (int i = 0; i < this.settings.size(); i++) {
			for (int j = i + 1; j < values.size(); j++) {
				pairs.add(List.of(values.get(i), values.get(j)));
			}
		}
		return pairs;
	}

	private Stream<Enum<?>> chosen() {
		return this.settings.stream().filter((value) -> !value.equals(first(value)));
	}

	private static Enum<?> first(Enum<?> value) {
		return value.getDeclaringClass().getEnumConstants()[0];
	}

	@Override
	public String toString() {
		return "%s: %s [ %s ] %s"
			.formatted(words(chosen().toList()), words(this.before), words(this.under), words(this.after))
			.replace("  ", " ")
			.strip();
	}

	private static String words(List<? extends Enum<?>> values) {
		return values.stream().map(Enum::name).collect(Collectors.joining(" "));
	}

}
