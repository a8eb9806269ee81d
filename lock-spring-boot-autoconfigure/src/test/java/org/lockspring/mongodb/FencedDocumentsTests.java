package org.lockspring.mongodb;

import java.util.UUID;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import de.bwaldvogel.mongo.MongoServer;
import de.bwaldvogel.mongo.backend.memory.MemoryBackend;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;
import org.springframework.data.mongodb.core.MongoTemplate;

/**
 * Runs on a Java implementation of the MongoDB protocol, so that a build without MongoDB
 * still tests the mapping of ids and filters.
 */
@Tag("extended")
@UsesServer("mongo-java-server")
class FencedDocumentsTests extends FencedDocumentsContract {

	private static final MongoServer server = new MongoServer(new MemoryBackend());

	private static MongoClient client;

	FencedDocumentsTests() {
		super(new MongoTemplate(client, "test-" + UUID.randomUUID()));
	}

	@BeforeAll
	static void start() {
		client = MongoClients.create(server.bindAndGetConnectionString() + "/?uuidRepresentation=standard");
	}

	@AfterAll
	static void stop() {
		client.close();
		server.shutdownNow();
	}

}
