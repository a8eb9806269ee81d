package org.lockspring.mongodb;

import java.util.function.Supplier;

import com.mongodb.MongoException;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.mongodb.internal.MongoFailure;

/** Sends the requests of the backend, and translates the driver's exceptions. */
final class LockRequests {

	private LockRequests() {
	}

	/**
	 * Send requests, and wait for their result.
	 * @param failure the start of the message
	 * @throws LockUnavailableException which is retryable unless the server has refused
	 * for good
	 */
	static <T extends @Nullable Object> T send(String failure, Supplier<T> requests) {
		// The driver sends nothing for an interrupted thread, not even a release
		boolean interrupted = Thread.interrupted();
		try {
			return requests.get();
		}
		catch (MongoException | IllegalStateException ex) {
			// A closed client throws the latter
			MongoFailure kind = MongoFailure.of(ex);
			String remedy = switch (kind) {
				case DENIED ->
					"Check the credentials, and allow the user find, insert, update and listIndexes on the collection "
							+ LockCollection.NAME;
				case REFUSED -> MongoFailure.REFUSAL_REMEDY;
				case PASSING ->
					"Check that the primary and a majority of the members respond within lock.mongodb.timeout. "
							+ "If they do, add maxIdleTimeMS=10000 to the connection string, so that the pool drops silent connections";
			};
			throw new LockUnavailableException("%s in MongoDB: %s. %s".formatted(failure, ex.getMessage(), remedy), ex,
					kind == MongoFailure.PASSING);
		}
		finally {
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

}
