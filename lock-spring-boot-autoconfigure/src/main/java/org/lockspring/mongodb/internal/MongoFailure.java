package org.lockspring.mongodb.internal;

import java.util.Set;

import com.mongodb.MongoException;
import com.mongodb.MongoIncompatibleDriverException;
import com.mongodb.MongoSecurityException;
import com.mongodb.MongoServerException;
import com.mongodb.MongoWriteConcernException;

/** Whether a request to MongoDB can succeed later. */
public enum MongoFailure {

	/** There was no response, or the server is in a state that passes. */
	PASSING,

	/** The user lacks a privilege, or cannot log in. */
	DENIED,

	/** The server will refuse the request each time. */
	REFUSED;

	/** The advice that follows the server's own message. */
	public static final String REFUSAL_REMEDY = "The server refuses this request, so a retry cannot help. Check that it is "
			+ "MongoDB 5.0 or later, and that the collection is no view and has no validator";

	private static final int UNAUTHORIZED = 13;

	private static final Set<Integer> PASSING_CODES = Set.of(
			// Another member is unreachable, steps down, recovers or shuts down
			6, 7, 89, 91, 133, 134, 189, 202, 9001, 10107, 11600, 11602, 13435, 13436,
			// A wait has ended, or an operator has killed the request
			24, 46, 50, 64, 175, 262, 11601,
			// Another request, a drop, a moved chunk or a migration has interfered
			26, 63, 112, 117, 150, 251, 371, 11000, 13388,
			// Too much load or data: MongoDB, and Cosmos DB
			146, 462, 14031, 16500);

	public static MongoFailure of(RuntimeException ex) {
		if (!(ex instanceof MongoException failure)) {
			return PASSING;
		}
		if (failure instanceof MongoSecurityException || failure.getCode() == UNAUTHORIZED) {
			return DENIED;
		}
		// After an error of the write concern, the write itself may have succeeded. The
		// labels of errors all ask for a retry
		boolean refused = failure instanceof MongoServerException && !(failure instanceof MongoWriteConcernException)
				&& failure.getErrorLabels().isEmpty() && !PASSING_CODES.contains(failure.getCode());
		return (refused || failure instanceof MongoIncompatibleDriverException) ? REFUSED : PASSING;
	}

}
