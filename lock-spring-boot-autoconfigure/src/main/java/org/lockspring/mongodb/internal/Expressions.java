package org.lockspring.mongodb.internal;

import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Builds the expressions of an aggregation pipeline. */
public final class Expressions {

	private Expressions() {
	}

	/** Each argument is a BSON value, a long, or the name of a field or variable. */
	public static BsonDocument call(String operator, Object... arguments) {
		BsonArray values = new BsonArray(arguments.length);
		for (Object argument : arguments) {
			values.add((argument instanceof String name) ? new BsonString(name)
					: (argument instanceof Long number) ? new BsonInt64(number) : (BsonValue) argument);
		}
		return new BsonDocument(operator, values);
	}

	/** Without this, MongoDB reads a text that begins with $ as the name of a field. */
	public static BsonDocument literal(String text) {
		return new BsonDocument("$literal", new BsonString(text));
	}

}
