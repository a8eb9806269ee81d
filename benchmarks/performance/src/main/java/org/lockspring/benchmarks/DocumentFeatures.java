package org.lockspring.benchmarks;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.mongodb.FencedDocuments;
import org.lockspring.redis.RedisFencingGuard;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.data.mongodb.core.query.Criteria;
import org.springframework.data.mongodb.core.query.Query;
import org.springframework.data.mongodb.core.query.Update;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** The {@link Features} that read a value outside SQL, and write it back with a token. */
final class DocumentFeatures {

	private static final String VALUE = "balance:{guarded}";

	private static final long ID = 1;

	private DocumentFeatures() {
	}

	static List<Feature> all(Site rival) {
		StringRedisTemplate redis = rival.bean(StringRedisTemplate.class);
		redis.opsForValue().set(VALUE, "0");
		MongoTemplate mongo = mongo(rival);
		mongo.insert(new Cart(ID, 0));
		return List.of(
				Feature
					.exclusive("`RedisFencingGuard`", "", Site.redissonLock(1), DocumentFeatures::guardedValue,
							DocumentFeatures::plainValue)
					.committing(() -> value(redis)),
				Feature
					.exclusive("`FencedDocuments` on MongoDB", "", Site.redissonLock(1),
							DocumentFeatures::fencedDocument, DocumentFeatures::plainDocument)
					.committing(() -> total(mongo.findById(ID, Cart.class))));
	}

	private static Operation guardedValue(Site site) {
		ApplicationContext context = site.application(List.of(LockingApplication.class, Guarded.class));
		StringRedisTemplate redis = context.getBean(StringRedisTemplate.class);
		RedisFencingGuard guard = context.getBean(RedisFencingGuard.class);
		return correctly(context.getBean(LockTemplate.class), "guarded")
			.doing(() -> guard.writes().set(VALUE, String.valueOf(value(redis) + 1)));
	}

	private static Operation plainValue(Site site) {
		StringRedisTemplate redis = site.bean(StringRedisTemplate.class);
		return site.redisson(List.of("guarded"))
			.doing(() -> redis.opsForValue().set(VALUE, String.valueOf(value(redis) + 1)));
	}

	private static long value(StringRedisTemplate redis) {
		return Long.parseLong(Objects.requireNonNull(redis.opsForValue().get(VALUE)));
	}

	private static Operation fencedDocument(Site site) {
		FencedDocuments documents = new FencedDocuments(mongo(site));
		return correctly(site.locks(), "cart")
			.doing(() -> documents.update(ID, raise(documents.claim(ID, Cart.class)), Cart.class));
	}

	private static Operation plainDocument(Site site) {
		MongoTemplate mongo = mongo(site);
		return site.redisson(List.of("cart"))
			.doing(() -> mongo.updateFirst(Query.query(Criteria.where("id").is(ID)),
					raise(mongo.findById(ID, Cart.class)), Cart.class));
	}

	private static Update raise(@Nullable Cart cart) {
		return Update.update("total", total(cart) + 1);
	}

	private static long total(@Nullable Cart cart) {
		return Objects.requireNonNull(cart).total();
	}

	private static MongoTemplate mongo(Site site) {
		return new MongoTemplate(new SimpleMongoClientDatabaseFactory(
				"mongodb://127.0.0.1:" + site.port(Site.Server.MONGODB) + "/test?directConnection=true"));
	}

	private static Operation correctly(LockTemplate template, String key) {
		return Operation.of(template, LockRequest.of(key).withMode(LockMode.CORRECTNESS));
	}

	record Cart(long id, long total) {
	}

	@ImportAutoConfiguration(LockFencingAutoConfiguration.class)
	static class Guarded {

		@Bean
		RedisFencingGuard guard(RedisConnectionFactory connections) {
			return new RedisFencingGuard(connections);
		}

	}

}
