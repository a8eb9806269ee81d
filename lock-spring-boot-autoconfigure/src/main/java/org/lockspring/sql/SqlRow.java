package org.lockspring.sql;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * A row of a result, whose columns count from 0.
 *
 * @param values the values from the driver
 * @since 0.1.0
 */
public record SqlRow(List<@Nullable Object> values) {

	/**
	 * Return a number.
	 * @param column a column that is never NULL
	 * @return the value
	 */
	public long number(int column) {
		return ((Number) Objects.requireNonNull(this.values.get(column))).longValue();
	}

	/**
	 * Return a text. Binary keys are UTF-8.
	 * @param column the column
	 * @return the value; empty for NULL and for the single space that stands for an empty
	 * text in some databases
	 */
	public String text(int column) {
		Object value = this.values.get(column);
		String text = (value instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8)
				: Objects.toString(value, "");
		return text.equals(" ") ? "" : text;
	}

}
