package org.lockspring.autoconfigure;

import java.util.stream.Stream;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.core.LockBackends;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.LockMistakes;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Locks in the database of the factory that Spring Boot adds to an application's own
 * client.
 */
@Tag("slow")
class MongoDatabaseCheckTests {

	private static final String BOOT = "org.springframework.boot.MongoDatabaseFactoryConfiguration";

	/** No server listens there, which the start must not notice. */
	private final ApplicationContextRunner ownClient = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
		.withBean(MongoClient.class, () -> MongoClients.create("mongodb://127.0.0.1:" + FreePorts.next()))
		.withBean(BOOT, DefaultFactory.class)
		.withPropertyValues("lock.on-mistake=fail");

	@Test
	void databaseBesideThatOfTheTemplateIsReportedAndKept() {
		this.ownClient.withBean(OwnTemplate.class).run((context) -> {
			assertThat(reports(context)).contains("in the database 'test'", "data is in production",
					"MongoDatabaseFactory bean");
			assertThat(context.getBean(LockBackends.class).efficiency().name()).isEqualTo("mongodb");
		});
	}

	@Test
	void defaultDatabaseOfAnOwnClientIsReported() {
		this.ownClient.run((context) -> assertThat(reports(context)).contains("names no database"));
	}

	@Test
	void chosenDatabaseIsNotReported() {
		ApplicationContextRunner ownTemplate = this.ownClient.withBean(OwnTemplate.class);
		Stream
			.of(this.ownClient.withPropertyValues("spring.mongodb.database=test"),
					ownTemplate.withBean(OwnFactory.class),
					ownTemplate.withPropertyValues("lock.intended.foreign-database=test"),
					ownTemplate.withPropertyValues("lock.efficiency.backend=memory"))
			.forEach((application) -> application.run((context) -> assertThat(reports(context)).isEqualTo("[]")));
	}

	private static String reports(ApplicationContext context) {
		return LockMistakes.of(context).listWithSuspected().toString();
	}

	/** The module of Spring Boot for MongoDB would disturb other tests. */
	static class DefaultFactory {

		@Bean
		MongoDatabaseFactory mongoDatabaseFactory(MongoClient client) {
			return new SimpleMongoClientDatabaseFactory(client, "test");
		}

	}

	static class OwnTemplate {

		@Bean
		MongoTemplate mongoTemplate(MongoClient client) {
			return new MongoTemplate(client, "production");
		}

	}

	static class OwnFactory {

		@Bean
		@Primary
		MongoDatabaseFactory factory(MongoClient client) {
			return new SimpleMongoClientDatabaseFactory(client, "production");
		}

	}

}
