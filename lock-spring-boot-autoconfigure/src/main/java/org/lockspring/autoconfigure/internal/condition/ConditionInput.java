package org.lockspring.autoconfigure.internal.condition;

import java.util.List;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;

/**
 * The ways in which a condition reads a property. Each reduces the value to one of a few
 * fixed words, so no address or password gets into generated code.
 */
public enum ConditionInput {

	ON_BY_DEFAULT, OFF_BY_DEFAULT,

	/** Any text but {@code false}. */
	TEXT,

	/** A list, even an empty one. */
	LIST,

	NON_EMPTY_LIST, BACKEND;

	static final String SET = "set";

	static final String NOT_SET = "not set";

	public String read(Binder binder, String property) {
		String value = switch (this) {
			case ON_BY_DEFAULT, OFF_BY_DEFAULT ->
				binder.bind(property, Boolean.class).map(String::valueOf).orElse(null);
			case TEXT -> binder.bind(property, String.class)
				.map((text) -> text.strip().equalsIgnoreCase("false") ? NOT_SET : SET)
				.orElse(null);
			case LIST -> binder.bind(property, Bindable.listOf(String.class)).isBound() ? SET : NOT_SET;
			case NON_EMPTY_LIST ->
				binder.bind(property, Bindable.listOf(String.class)).orElseGet(List::of).isEmpty() ? NOT_SET : SET;
			case BACKEND -> binder.bind(property, LockBackendType.class).map(LockBackendType::backendName).orElse(null);
		};
		return (value != null) ? value : NOT_SET;
	}

	boolean isSwitch() {
		return this == ON_BY_DEFAULT || this == OFF_BY_DEFAULT;
	}

	/** Return whether a switch is on, given what {@link #read} has returned. */
	boolean isOn(String value) {
		return value.equals(NOT_SET) ? this == ON_BY_DEFAULT : Boolean.parseBoolean(value);
	}

}
