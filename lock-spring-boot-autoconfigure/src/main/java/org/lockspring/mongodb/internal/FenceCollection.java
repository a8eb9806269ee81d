package org.lockspring.mongodb.internal;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CreateIndexOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.IndexModel;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.ReturnDocument;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.StoredOwner;
import org.lockspring.fencing.internal.TokenLimit;

import static org.lockspring.mongodb.internal.Expressions.call;
import static org.lockspring.mongodb.internal.Expressions.literal;

/**
 * The collection {@code lock_fence}, which has one document with the newest token of each
 * resource. Each document carries its own expiry time, so applications that share the
 * collection never shorten each other's retention.
 *
 * @param database the database; requests join a transaction if it is bound to one
 * @param timeout how long the server may work on a request
 * @param retention how long a document remains after a claim
 */
public record FenceCollection(MongoDatabase database, Duration timeout, Duration retention) {

	static final String NAME = "lock_fence";

	/** What {@link #createIndex()} does, for the MongoDB shell. */
	static final String CREATE_INDEX = "db." + NAME + ".createIndex({ expiresAt: 1 }, { expireAfterSeconds: 0 })";

	/** Create the TTL index, and with it the collection. */
	void createIndex() {
		documents().createIndexes(
				List.of(new IndexModel(Indexes.ascending("expiresAt"),
						new IndexOptions().expireAfter(0L, TimeUnit.SECONDS))),
				new CreateIndexOptions().maxTime(this.timeout.toMillis(), TimeUnit.MILLISECONDS));
	}

	/**
	 * Store a token unless there is a newer one. The condition is in the update: in the
	 * filter, it would make a refused upsert fail with a duplicate key.
	 */
	void claim(String resource, FencingToken token) {
		// MongoDB skips an update that changes nothing, and does not lock its document
		ObjectId claim = new ObjectId();
		BsonDocument claimed = new BsonDocument("_id", new BsonString("$_id"))
			.append("token", new BsonInt64(token.value()))
			.append("owner", literal(stored(token.owner())))
			.append("claim", new BsonObjectId(claim))
			.append("expiresAt", call("$max", "$expiresAt", call("$add", "$$NOW", this.retention.toMillis())));
		Document newest = Objects.requireNonNull(documents().findOneAndUpdate(Filters.eq(stored(resource)),
				List.of(new Document("$replaceWith", call("$cond", accepts(token), claimed, "$$ROOT"))),
				new FindOneAndUpdateOptions().upsert(true)
					.returnDocument(ReturnDocument.AFTER)
					.maxTime(this.timeout.toMillis(), TimeUnit.MILLISECONDS)));
		if (!claim.equals(newest.get("claim"))) {
			throw stale(resource, token, newest);
		}
	}

	/** Equal tokens belong to the same acquisition if one of them has no owner. */
	private static BsonValue accepts(FencingToken token) {
		BsonValue newest = call("$ifNull", "$token", 0L);
		if (token.owner().isEmpty()) {
			return call("$lte", newest, token.value());
		}
		BsonValue owners = new BsonArray(List.of(literal(stored(token.owner())), literal("")));
		return call("$or", call("$lt", newest, token.value()),
				call("$and", call("$eq", newest, token.value()), call("$in", "$owner", owners)));
	}

	/** Refuse a token if there is a newer one, without locking the document. */
	void check(String resource, FencingToken token) {
		Document newer = documents().find(Filters.and(Filters.eq(stored(resource)), Filters.gt("token", token.value())))
			.maxTime(this.timeout.toMillis(), TimeUnit.MILLISECONDS)
			.first();
		if (newer != null) {
			throw stale(resource, token, newer);
		}
	}

	private static StaleFencingTokenException stale(String resource, FencingToken token, Document fence) {
		return stale(resource, token, fence, "delete its document from the collection " + NAME);
	}

	/**
	 * Return the refusal of a token by the fields {@code token} and {@code owner}.
	 * @param deletion how to delete these fields, as a command
	 */
	public static StaleFencingTokenException stale(String resource, FencingToken token, Document fence,
			String deletion) {
		FencingToken newest = new FencingToken(fence.get("token", Number.class).longValue(), fence.get("owner", ""));
		return new StaleFencingTokenException(resource, token, newest,
				newest.isNewerThan(token)
						? "a later acquisition has claimed it, so this lease has ended"
								+ TokenLimit.recovery(token, newest, deletion)
						: "two acquisitions have the same token, so the locks do not exclude each other");
	}

	/** Inside a transaction, the driver uses the transaction's settings instead. */
	private MongoCollection<Document> documents() {
		return this.database.getCollection(NAME)
			.withWriteConcern(WriteConcern.MAJORITY.withWTimeout(this.timeout.toMillis(), TimeUnit.MILLISECONDS))
			.withReadPreference(ReadPreference.primary());
	}

	private static String stored(String text) {
		return StoredOwner.fit(text, Integer.MAX_VALUE);
	}

}
