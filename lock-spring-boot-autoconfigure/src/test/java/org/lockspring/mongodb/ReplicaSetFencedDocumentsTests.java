package org.lockspring.mongodb;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.UsesServer;
import org.springframework.data.mongodb.core.MongoTemplate;

@Tag("slow")
@UsesServer("mongodb")
class ReplicaSetFencedDocumentsTests extends FencedDocumentsContract {

	ReplicaSetFencedDocumentsTests() {
		super(new MongoTemplate(MongoServer.shared().newDatabase()));
	}

}
