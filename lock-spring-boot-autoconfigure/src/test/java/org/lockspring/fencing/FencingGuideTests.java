package org.lockspring.fencing;

import java.util.List;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import de.bwaldvogel.mongo.MongoServer;
import de.bwaldvogel.mongo.backend.memory.MemoryBackend;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.mongodb.FencedDocuments;
import org.lockspring.redis.RedisFencingGuard;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.LockedTransactionTemplate;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.query.Update;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Runs the code of docs/guide/other-resources.md, and its equivalents for SQL. */
@Tag("slow")
@UsesServer({ "redis", "h2", "mongo-java-server" })
@SpringBootTest(classes = FencingGuideTests.Application.class, properties = { "lock.efficiency.backend=redis",
		"lock.correctness.backend=redis", "spring.datasource.generate-unique-name=true" })
class FencingGuideTests {

	@Autowired
	private Shop shop;

	@Autowired
	private JdbcTemplate jdbc;

	@Autowired
	private StringRedisTemplate redis;

	@Autowired
	private MongoTemplate mongo;

	@Autowired
	private List<FencingGuard> guards;

	@DynamicPropertySource
	static void redis(DynamicPropertyRegistry properties) {
		properties.add("spring.data.redis.port", RedisServer.shared()::port);
	}

	@Test
	void accountsAreFencedWithoutCode() {
		this.jdbc.update("INSERT INTO account (id, balance) VALUES (1, 10)");
		this.shop.withdraw(1, 3);
		this.shop.deposit(1, 5);
		assertThat(this.jdbc.queryForObject("SELECT balance FROM account", Long.class)).isEqualTo(12);
		this.jdbc.update("UPDATE lock_fence SET token = token * 2");
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> this.shop.withdraw(1, 3));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> this.shop.deposit(1, 3));
		assertThat(this.jdbc.queryForObject("SELECT balance FROM account", Long.class)).isEqualTo(12);
	}

	@Test
	void templateRunsOneFencedTransaction(@Autowired LockTemplate lockTemplate,
			@Autowired PlatformTransactionManager transactionManager) {
		this.jdbc.update("INSERT INTO account (id, balance) VALUES (2, 10)");
		withdraw(lockTemplate, transactionManager, this.jdbc, 2, 3);
		assertThat(this.jdbc.queryForObject("SELECT balance FROM account WHERE id = 2", Long.class)).isEqualTo(7);
		assertThat(this.jdbc.update("DELETE FROM lock_fence WHERE resource LIKE '%{account:2}'")).isEqualTo(1);
		this.jdbc.update("DELETE FROM account WHERE id = 2");
	}

	private static void withdraw(LockTemplate lockTemplate, PlatformTransactionManager transactionManager,
			JdbcTemplate jdbc, long id, long amount) {
		LockedTransactionTemplate locked = new LockedTransactionTemplate(lockTemplate, transactionManager);

		LockRequest request = LockRequest.of("account:" + id).withMode(LockMode.CORRECTNESS);
		locked.execute(request, (status) -> {
			Long balance = jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, id);
			return jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance - amount, id);
		});
	}

	@Test
	void stockInRedisIsFenced() {
		// Another test may have left its claims
		RedisServer.shared().flush();
		this.redis.opsForValue().set("left:{stock:7}", "5");
		this.shop.take("7");
		assertThat(this.redis.opsForValue().get("left:{stock:7}")).isEqualTo("4");
		assertThat(this.redis.keys("*{stock:7}:claim")).hasSize(1);
	}

	@Test
	void cartInMongoDbIsFenced() {
		this.mongo.insert(new Cart("a", 5));
		this.shop.add("a", 3);
		assertThat(this.mongo.findById("a", Cart.class)).isEqualTo(new Cart("a", 8));
	}

	@Test
	void guardForRedisDoesNotReplaceTheOneForTheDatabase() {
		assertThat(this.guards).extracting(Object::getClass)
			.containsExactlyInAnyOrder(JdbcFencingGuard.class, RedisFencingGuard.class);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import(Shop.class)
	static class Application {

		@Bean
		RedisFencingGuard redisFencingGuard(RedisConnectionFactory connectionFactory) {
			return new RedisFencingGuard(connectionFactory);
		}

		@Bean(destroyMethod = "shutdownNow")
		MongoServer mongoServer() {
			return new MongoServer(new MemoryBackend());
		}

		@Bean
		MongoClient mongoClient(MongoServer mongoServer) {
			return MongoClients.create(mongoServer.bindAndGetConnectionString());
		}

		@Bean
		FencedDocuments fencedDocuments(MongoTemplate mongoTemplate) {
			return new FencedDocuments(mongoTemplate);
		}

		@Bean
		MongoTemplate mongoTemplate(MongoClient mongoClient) {
			return new MongoTemplate(mongoClient, "test");
		}

	}

	static class Shop {

		private final JdbcTemplate jdbc;

		private final EntityManager entityManager;

		private final StringRedisTemplate redis;

		private final RedisFencingGuard guard;

		private final FencedDocuments documents;

		Shop(JdbcTemplate jdbc, EntityManager entityManager, StringRedisTemplate redis, RedisFencingGuard guard,
				FencedDocuments documents) {
			this.jdbc = jdbc;
			this.entityManager = entityManager;
			this.redis = redis;
			this.guard = guard;
			this.documents = documents;
		}

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public void withdraw(long id, long amount) {
			Long balance = this.jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, id);
			this.jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance - amount, id);
		}

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public void deposit(long id, long amount) {
			Account account = this.entityManager.find(Account.class, id);
			account.balance += amount;
		}

		@DistributedLock(key = "stock:#{#item}", mode = LockMode.CORRECTNESS)
		public void take(String item) {
			String key = "left:{stock:" + item + "}";
			int left = Integer.parseInt(this.redis.opsForValue().get(key));
			this.guard.writes().set(key, Integer.toString(left - 1));
		}

		@DistributedLock(key = "cart:#{#id}", mode = LockMode.CORRECTNESS)
		public void add(String id, long price) {
			Cart cart = this.documents.claim(id, Cart.class);
			this.documents.update(id, Update.update("total", cart.total() + price), Cart.class);
		}

	}

	@Entity(name = "account")
	static class Account {

		@Id
		private long id;

		private long balance;

	}

	record Cart(String id, long total) {
	}

}
