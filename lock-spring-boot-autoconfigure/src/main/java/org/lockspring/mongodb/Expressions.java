package org.lockspring.mongodb;

import java.util.List;

import org.bson.Document;

/** Builds the expressions of an aggregation pipeline. */
final class Expressions {

	private Expressions() {
	}

	static Document call(String operator, Object... arguments) {
		return new Document(operator, List.of(arguments));
	}

	/** Without this, MongoDB reads a text that begins with $ as the name of a field. */
	static Document literal(Object value) {
		return new Document("$literal", value);
	}

}
