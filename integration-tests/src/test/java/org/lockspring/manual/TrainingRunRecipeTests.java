package org.lockspring.manual;

import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.Manual;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** The guide's recipe for a start without servers. */
@Tag("slow")
class TrainingRunRecipeTests {

	private static final String PAGE = Manual.read(Manual.DOCS.resolve("guide/production.md"));

	private static final String[] RECIPE = { "lock.enabled=false", "lock.tables.initialize=never" };

	private static final String WITHOUT_ANNOTATIONS = "spring.autoconfigure.exclude="
			+ "org.lockspring.autoconfigure.LockAnnotationAutoConfiguration";

	/** Counts the attempts to reach Redis and the database, which are both down. */
	private final FaultProxy servers = FaultProxy.to("127.0.0.1", FreePorts.next());

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withUserConfiguration(Shop.class)
		.withPropertyValues("lock.namespace=shop", "lock.efficiency.backend=redis", "lock.correctness.backend=redis",
				"lock.tables.initialize=always", "lock.fencing.jdbc.terminate-stale-transactions=true",
				"lock.on-mistake=fail", "spring.data.redis.host=" + this.servers.host(),
				"spring.data.redis.port=" + this.servers.port(),
				"spring.datasource.url=jdbc:postgresql://%s:%d/shop".formatted(this.servers.host(),
						this.servers.port()),
				"spring.jpa.database=postgresql", "spring.jpa.hibernate.ddl-auto=none",
				"spring.jpa.properties.hibernate.boot.allow_jdbc_metadata_access=false", "spring.sql.init.mode=never");

	@AfterEach
	void stopCounting() {
		this.servers.close();
	}

	@Test
	void failureNamesTheProperty() {
		this.application
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("lock.tables.initialize=never"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis", "jdbc", "transaction" })
	void recipeConnectsToNothing(String backend) {
		assertThat(PAGE).contains(List.of(RECIPE));
		this.application.withPropertyValues("lock.correctness.backend=" + backend)
			.withPropertyValues(RECIPE)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.servers.accepted()).isZero();
	}

	@Test
	void recipeForOnceConnectsToNothing() {
		assertThat(PAGE).contains(WITHOUT_ANNOTATIONS);
		this.application.withBean(Invoices.class)
			.withPropertyValues(RECIPE)
			.withPropertyValues(WITHOUT_ANNOTATIONS)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.servers.accepted()).isZero();
	}

	@Test
	void checksStillConnectIfOnlyTheTablesAreLeftAlone() {
		this.application.withPropertyValues("lock.tables.initialize=never")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.servers.accepted()).isPositive();
	}

	@EnableAutoConfiguration
	static class Shop {

		@DistributedLock(key = "order", mode = LockMode.EFFICIENCY)
		public void ship() {
		}

		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public void transfer() {
		}

	}

	static class Invoices {

		@DistributedLock(key = "invoices", mode = LockMode.CORRECTNESS, once = "0 0 6 * * *", onBusy = OnBusy.SKIP)
		public void create() {
		}

	}

}
