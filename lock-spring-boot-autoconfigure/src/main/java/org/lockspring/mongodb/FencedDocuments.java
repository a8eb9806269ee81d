package org.lockspring.mongodb;

import java.util.Objects;
import java.util.function.BooleanSupplier;

import org.bson.Document;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.TrackedLease;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.mongodb.internal.FenceCollection;

import org.springframework.data.mongodb.core.FindAndModifyOptions;
import org.springframework.data.mongodb.core.MongoOperations;
import org.springframework.data.mongodb.core.query.Criteria;
import org.springframework.data.mongodb.core.query.Query;
import org.springframework.data.mongodb.core.query.Update;
import org.springframework.data.mongodb.core.query.UpdateDefinition;

/**
 * Documents that only the latest holder of a lock can change. Each document has a field
 * {@code fence} with the fencing token of its latest holder. One request claims a
 * document and reads it, and the filter of each update compares the token.
 * <p>
 * All methods use the token of the innermost lease of the thread, which must be held in
 * CORRECTNESS. Lock each document with one key only: tokens of different locks cannot be
 * compared. Every class that writes to such a document must use these methods. An
 * ordinary update is not checked, and saving an entity that has no property {@code fence}
 * removes the field.
 * <p>
 * Needs no transaction and no replica set. In a replica set, use the write concern
 * {@code majority} (the default), because a failover can undo other writes.
 *
 * @since 0.1.0
 */
public final class FencedDocuments {

	private static final String FENCE = "fence";

	private static final String TOKEN = FENCE + ".token";

	private static final String OWNER = FENCE + ".owner";

	private final MongoOperations mongo;

	/**
	 * Create an instance.
	 * @param mongo the database, whose reads go to the primary
	 */
	public FencedDocuments(MongoOperations mongo) {
		this.mongo = mongo;
	}

	/**
	 * Claim a document and read it. From then on, older holders cannot change it.
	 * @param id the id
	 * @param type the type of the document, which determines the collection
	 * @param <T> the type of the document
	 * @return the document; {@code null} if there is none
	 * @throws StaleFencingTokenException if a later holder has claimed the document
	 * @throws IllegalStateException if no lock is held here, or if it is held in
	 * EFFICIENCY
	 */
	public <T> @Nullable T claim(Object id, Class<T> type) {
		FencingToken token = CurrentLock.fencingToken();
		Criteria claimable = Criteria.where("_id")
			.is(id)
			.orOperator(Criteria.where(TOKEN).exists(false), Criteria.where(TOKEN).lt(token.value()), held(token));
		T found = this.mongo.findAndModify(Query.query(claimable),
				Update.update(TOKEN, token.value()).set(OWNER, token.owner()),
				FindAndModifyOptions.options().returnNew(true), type);
		if (found == null) {
			requireNoFence(id, type, token);
		}
		return found;
	}

	/**
	 * Change a document that was claimed before.
	 * @param id the id
	 * @param update the change, which does not affect the field {@code fence}
	 * @param type the type of the document, which determines the collection
	 * @return whether the document exists
	 * @throws StaleFencingTokenException if a later holder has claimed the document.
	 * Nothing was written
	 * @throws IllegalStateException if this holder has not claimed the document, if no
	 * lock is held here, or if the innermost lock is held in EFFICIENCY
	 */
	public boolean update(Object id, UpdateDefinition update, Class<?> type) {
		FencingToken token = CurrentLock.fencingToken();
		return write(() -> this.mongo.updateFirst(claimed(id, token), update, type).getMatchedCount() > 0)
				|| requireNoFence(id, type, token);
	}

	/**
	 * Delete a document that was claimed before. The token is deleted too: a document
	 * that is created again with the same id accepts any holder.
	 * @param id the id
	 * @param type the type of the document, which determines the collection
	 * @return whether the document existed
	 * @throws StaleFencingTokenException if a later holder has claimed the document.
	 * Nothing was deleted
	 * @throws IllegalStateException if this holder has not claimed the document, if no
	 * lock is held here, or if the innermost lock is held in EFFICIENCY
	 */
	public boolean delete(Object id, Class<?> type) {
		FencingToken token = CurrentLock.fencingToken();
		return write(() -> this.mongo.remove(claimed(id, token), type).getDeletedCount() > 0)
				|| requireNoFence(id, type, token);
	}

	private static boolean write(BooleanSupplier request) {
		// A request that fails may have been executed
		boolean written = true;
		try {
			written = request.getAsBoolean();
			return written;
		}
		finally {
			if (written) {
				TrackedLease.recordWrite(CurrentLock.leases());
			}
		}
	}

	private static Criteria held(FencingToken token) {
		return Criteria.where(TOKEN).is(token.value()).and(OWNER).is(token.owner());
	}

	private static Query claimed(Object id, FencingToken token) {
		return Query.query(held(token).and("_id").is(id));
	}

	/**
	 * Find out why no document matched.
	 * @return {@code false} if there is no document
	 */
	private boolean requireNoFence(Object id, Class<?> type, FencingToken token) {
		Query byId = Query.query(Criteria.where("_id").is(id));
		byId.fields().include(FENCE);
		// The type decides how the id is stored, for example as a string or an ObjectId
		Document found = this.mongo.query(type).as(Document.class).matching(byId).firstValue();
		if (found == null) {
			return false;
		}
		String name = "%s %s".formatted(type.getSimpleName(), id);
		Document fence = Objects.requireNonNullElseGet(found.get(FENCE, Document.class), Document::new);
		long newest = (fence.get("token") instanceof Long value) ? value : 0;
		if (newest < token.value()) {
			throw new IllegalStateException(
					name + " was not claimed by this holder. Call claim(...) before you read it");
		}
		throw FenceCollection.stale(name, token, fence, "remove the document's field '" + FENCE + "'");
	}

}
