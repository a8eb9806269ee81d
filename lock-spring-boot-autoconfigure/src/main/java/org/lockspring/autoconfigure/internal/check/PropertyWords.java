package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.stream.IntStream;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

/**
 * The name of a property without its spelling.
 *
 * @param elements its elements up to the first index, in lower-case letters and digits
 */
record PropertyWords(List<String> elements) {

	static PropertyWords of(String name) {
		return of(ConfigurationPropertyName.adapt(name, '.'));
	}

	static PropertyWords of(ConfigurationPropertyName name) {
		return new PropertyWords(IntStream.range(0, name.getNumberOfElements())
			.takeWhile((index) -> !name.isNumericIndex(index))
			.mapToObj((index) -> name.getElement(index, Form.UNIFORM))
			.toList());
	}

	/**
	 * Return the name without separators. In an environment variable, an underscore can
	 * stand for a dot or a hyphen.
	 */
	String letters() {
		return String.join("", this.elements);
	}

	/** Return whether this name is another one or below it, whatever the separators. */
	boolean isWithin(PropertyWords other) {
		return IntStream.rangeClosed(1, size()).anyMatch((end) -> slice(0, end).letters().equals(other.letters()));
	}

	int size() {
		return this.elements.size();
	}

	PropertyWords slice(int start, int end) {
		return new PropertyWords(this.elements.subList(start, end));
	}

	PropertyWords from(int start) {
		return slice(start, size());
	}

	PropertyWords parents() {
		return slice(0, size() - 1);
	}

	String last() {
		return this.elements.get(size() - 1);
	}

}
