package example.unguarded;

import org.lockspring.mongodb.FencedDocuments;

import org.springframework.data.mongodb.core.MongoTemplate;

public class Carts {

	public Object claim(MongoTemplate mongo, String id) {
		return new FencedDocuments(mongo).claim(id, Object.class);
	}

}
