package org.lockspring.mongodb;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.ReturnDocument;
import com.mongodb.client.model.UpdateOptions;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.StoredLock;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import static org.lockspring.mongodb.Expressions.call;
import static org.lockspring.mongodb.Expressions.literal;

/**
 * The collection {@code lock_entry} of one database, with a document for each lock. The
 * lock ends at {@code expiresAt}. Its document keeps the token until {@code deleteAt}.
 * <p>
 * One update decides about a lock and computes its token, so no client can be delayed
 * between the two. A token is larger than the previous one, and at least the time in
 * microseconds. A document is deleted only after the clock has passed its token. That
 * deletion advances the cluster time of a replica set, which never decreases, so the next
 * token is larger whatever the clock does afterwards.
 */
final class LockCollection {

	static final String NAME = "lock_entry";

	/** The TTL index, for the MongoDB shell. */
	static final String CREATE_INDEX = "db." + NAME + ".createIndex({ deleteAt: 1 }, { expireAfterSeconds: 0 })";

	/** A missing field is less than any date. */
	private static final Document HELD = call("$gt", "$expiresAt", "$$NOW");

	private static final Document FIELDS = new Document("owner", 1).append("token", 1)
		.append("remaining", call("$subtract", "$expiresAt", "$$NOW"));

	private static final int BAD_VALUE = 2;

	private final MongoDatabase database;

	private final MongoCollection<Document> documents;

	private final Duration retention;

	private final Reporter reporter;

	/** Replace all settings that the application may have changed. Does not connect. */
	LockCollection(MongoDatabase database, Duration retention, Duration timeout, Reporter reporter) {
		// Unlike maxTimeMS, this timeout covers server selection, the pool and the socket
		this.database = database.withTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
			.withWriteConcern(WriteConcern.MAJORITY.withJournal(true))
			.withReadPreference(ReadPreference.primary())
			.withReadConcern(ReadConcern.LOCAL)
			.withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry());
		this.documents = this.database.getCollection(NAME);
		this.retention = retention;
		this.reporter = reporter;
	}

	String databaseName() {
		return this.database.getName();
	}

	Deployment deployment() {
		return new Deployment(this.database.runCommand(new Document("hello", 1)));
	}

	/** Check the collection, and create it with its TTL index. */
	void prepare() {
		List<Document> indexes = this.documents.listIndexes().into(new ArrayList<>());
		// The index of the ids has the collation of the collection
		if (indexes.stream().anyMatch((index) -> "_id_".equals(index.get("name")) && index.containsKey("collation"))) {
			throw new InvalidLockDefinitionException("The collection " + this.documents.getNamespace(),
					"it has a collation, so different keys or owners could count as equal",
					"Stop all instances, and drop the collection. The library creates it again");
		}
		if (indexes.stream().noneMatch((index) -> index.get("key", Document.class).containsKey("deleteAt"))) {
			createIndex();
		}
	}

	private void createIndex() {
		try {
			write((documents) -> documents.createIndex(Indexes.ascending("deleteAt"),
					new IndexOptions().expireAfter(0L, TimeUnit.SECONDS)));
		}
		catch (MongoException ex) {
			this.reporter.suspect(Risk.MISSING_TTL_INDEX, this.documents.getNamespace().toString(),
					"its TTL index could not be created (%s). Locks work, but their documents are never deleted"
						.formatted(ex.getMessage()),
					"Run: " + CREATE_INDEX);
		}
	}

	/**
	 * Acquire a lock if it is free, or belongs to the same owner or to a predecessor. The
	 * condition is in the update: in the filter, a busy lock would be a duplicate key.
	 * @return the holder afterwards
	 */
	StoredLock acquire(LockAttempt attempt, String predecessor, Deployment deployment) {
		Document owner = literal(attempt.owner());
		Document own = call("$eq", "$owner", owner);
		Document available = call("$or", call("$not", HELD), own, call("$eq", "$owner", literal(predecessor)));
		Object time = deployment.isStandalone() ? "$$NOW" : call("$max", "$$NOW", call("$toDate", "$$CLUSTER_TIME"));
		Document next = call("$add", 1L, call("$max", "$token", call("$multiply", call("$toLong", time), 1000L)));
		Document acquired = new Document("owner", owner).append("token", call("$cond", own, "$token", next))
			.append("expiresAt", after(attempt.ttl()));
		List<Bson> update = retained(new Document("$replaceWith",
				call("$cond", available, call("$mergeObjects", "$$ROOT", acquired), "$$ROOT")));
		try {
			return upsert(attempt.name(), update);
		}
		catch (MongoException ex) {
			if (ErrorCategory.fromErrorCode(ex.getCode()) != ErrorCategory.DUPLICATE_KEY) {
				throw ex;
			}
			// A rival has inserted the document. Not every server retries by itself
			return upsert(attempt.name(), update);
		}
	}

	private StoredLock upsert(String name, List<Bson> update) {
		return stored(Objects.requireNonNull(write((documents) -> documents.findOneAndUpdate(Filters.eq(name), update,
				new FindOneAndUpdateOptions().upsert(true).returnDocument(ReturnDocument.AFTER).projection(FIELDS)))));
	}

	/** Return whether the owner held the lock. */
	boolean renew(String name, String owner, Duration ttl) {
		return setExpiry(name, owner, after(ttl));
	}

	/** Return whether the owner held the lock. */
	boolean release(String name, String owner) {
		// Not the current time, or a clock that steps back would revive the lock
		return setExpiry(name, owner, call("$toDate", 0L));
	}

	private boolean setExpiry(String name, String owner, Document expiry) {
		return write((documents) -> documents.updateOne(
				Filters.and(Filters.eq(name), Filters.eq("owner", owner), Filters.expr(HELD)),
				retained(new Document("$set", new Document("expiresAt", expiry)))))
			.getMatchedCount() > 0;
	}

	void raise(String name, long token) {
		write((documents) -> documents.updateOne(Filters.eq(name),
				retained(new Document("$set", new Document("token", call("$max", "$token", token)))),
				new UpdateOptions().upsert(true)));
	}

	/** A server without a journal refuses the write concern before it writes. */
	private <T extends @Nullable Object> T write(Function<MongoCollection<Document>, T> request) {
		try {
			return request.apply(this.documents);
		}
		catch (MongoException ex) {
			if (ex.getCode() != BAD_VALUE || !String.valueOf(ex.getMessage()).contains("journal")) {
				throw ex;
			}
			this.reporter.suspect(Risk.NO_JOURNAL, "MongoDB",
					"it runs without a journal, so a crash can lose locks and tokens, and let a second holder in",
					"Start it without --nojournal, unless it only serves tests");
			return request.apply(this.documents.withWriteConcern(WriteConcern.MAJORITY));
		}
	}

	/**
	 * Follow a change with the time of the deletion, which is after the expiry and the
	 * token. It never moves back, because another instance may have a longer retention.
	 */
	private List<Bson> retained(Document change) {
		Document tokenTime = call("$toDate", call("$toLong", call("$divide", "$token", 1000L)));
		Document deleteAt = call("$add", call("$max", "$expiresAt", tokenTime), this.retention.toMillis());
		return List.of(change, new Document("$set", new Document("deleteAt", call("$max", "$deleteAt", deleteAt))));
	}

	@Nullable StoredLock find(String name) {
		return find(Filters.eq(name), 1).stream().findFirst().orElse(null);
	}

	List<StoredLock> findAll(String prefix, int limit) {
		// MongoDB compares UTF-8, and no name has room for 64 of these
		return find(Filters.and(Filters.gte("_id", prefix),
				Filters.lte("_id", prefix + Character.toString(Character.MAX_CODE_POINT).repeat(64))), limit);
	}

	private List<StoredLock> find(Bson names, int limit) {
		// To MongoDB, zero means no limit
		return (limit <= 0) ? List.of()
				: this.documents.find(Filters.and(names, Filters.expr(HELD)))
					.projection(FIELDS)
					.limit(limit)
					.map(LockCollection::stored)
					.into(new ArrayList<>());
	}

	private static Document after(Duration ttl) {
		// The clock has whole milliseconds, and a lock must not end early
		return call("$add", "$$NOW", ttl.toMillis() + 1);
	}

	private static StoredLock stored(Document lock) {
		// The response to a retried write may lack the computed field
		return new StoredLock(lock.getString("_id"), lock.getString("owner"), lock.getLong("token"),
				(lock.get("remaining") instanceof Long millis && millis > 0) ? Duration.ofMillis(millis) : null);
	}

}
