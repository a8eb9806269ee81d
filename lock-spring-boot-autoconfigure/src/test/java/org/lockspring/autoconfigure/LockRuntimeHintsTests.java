package org.lockspring.autoconfigure;

import java.io.IOException;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.lockspring.LockRetryPredicate;
import org.lockspring.annotation.DistributedLock;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.data.redis.connection.RedisConnection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.proxies;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.reflection;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.resource;

/** What a native image contains because of the locks. */
class LockRuntimeHintsTests {

	private final RuntimeHints hints = new RuntimeHints();

	@Test
	void scriptsOfAllTablesAreIncluded() throws IOException {
		SpringFactoriesLoader.forResourceLocation("META-INF/spring/aot.factories")
			.load(RuntimeHintsRegistrar.class)
			.stream()
			.filter(LockRuntimeHints.class::isInstance)
			.forEach((registrar) -> registrar.registerHints(this.hints, getClass().getClassLoader()));
		Resource[] scripts = new PathMatchingResourcePatternResolver()
			.getResources("classpath*:org/lockspring/jdbc/*.sql");
		assertThat(scripts).isNotEmpty()
			.allMatch(
					(script) -> resource().forResource("org/lockspring/jdbc/" + script.getFilename()).test(this.hints));
	}

	@Test
	void proxyOfJedisSubscriptionsIsIncluded() {
		new LockRuntimeHints().registerHints(this.hints, getClass().getClassLoader());
		assertThat(proxies().forInterfaces(RedisConnection.class)).accepts(this.hints);
	}

	@Test
	void retryableCanCreateThePredicate() throws NoSuchMethodException {
		new LockRuntimeHints().registerHints(this.hints, getClass().getClassLoader());
		assertThat(reflection().onConstructorInvocation(LockRetryPredicate.class.getConstructor())).accepts(this.hints);
	}

	@Test
	void membersOfParametersAreIncludedForKeyExpressions() {
		new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(this.hints, Orders.class, LockedType.class);
		assertThat(reflection().onMethodInvocation(Orders.class, "ship")).accepts(this.hints);
		assertThat(reflection().onMethodInvocation(Order.class, "customer")).accepts(this.hints);
		assertThat(reflection().onMethodInvocation(Customer.class, "getId")).accepts(this.hints);
		assertThat(reflection().onMethodInvocation(Item.class, "id")).accepts(this.hints);
	}

	static class Orders {

		@DistributedLock("customer:#{#order.customer.id}")
		public void ship(Order order) {
		}

	}

	@DistributedLock("#items.![id]")
	static class LockedType {

		public void pack(List<Item> items) {
		}

	}

	record Order(Customer customer) {

	}

	record Item(long id) {

	}

	static class Customer {

		public long getId() {
			return 7;
		}

	}

}
