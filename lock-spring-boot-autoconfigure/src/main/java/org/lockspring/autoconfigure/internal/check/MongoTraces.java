package org.lockspring.autoconfigure.internal.check;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.lockspring.LockMode;
import org.lockspring.backend.internal.StoredNames;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.data.mongodb.MongoDatabaseFactory;

/** The documents that released locks have left in MongoDB. */
public record MongoTraces(ObjectProvider<MongoDatabaseFactory> factories, Duration timeout) implements TraceSource {

	private static final String COLLECTION = "lock_entry";

	@Override
	public List<Search> searches(String namespace, Map<LockMode, String> chosen, Set<String> used) {
		MongoDatabaseFactory factory = used.contains("mongodb") ? null : this.factories.getIfUnique();
		if (factory == null) {
			return List.of();
		}
		return List.of(new Search(this.timeout, (connected) -> {
			MongoDatabase database = factory.getMongoDatabase()
				.withTimeout(this.timeout.toMillis(), TimeUnit.MILLISECONDS);
			database.runCommand(new Document("ping", 1));
			connected.run();
			Bson names = Filters.regex("_id", "^" + Pattern.quote(new StoredNames(namespace).prefix()));
			return Optional.ofNullable(database.getCollection(COLLECTION).find(names).first())
				.map((lock) -> new Trace("mongodb", "the collection " + database.getName() + "." + COLLECTION,
						chosen.keySet()));
		}));
	}

}
