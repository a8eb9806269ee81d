package org.lockspring.databases;

import java.nio.charset.StandardCharsets;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.lockspring.LockLostException;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.databases.Orders.Stock;
import org.lockspring.testing.Manual;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.core.io.ByteArrayResource;

import static org.assertj.core.api.Assertions.assertThat;

/** Two instances with the README's lock properties, on Redis and PostgreSQL. */
@UsesServer({ "redis", "postgresql" })
class ReadmeSettingsTests extends ShopFixture {

	ReadmeSettingsTests() {
		super(Engine.POSTGRESQL);
	}

	@Test
	void nextHolderEndsTheTransactionOfAStalledOne() {
		Instance frozen = start();
		Instance successor = start();
		Holder holder = this.callers.hold((pause) -> frozen.get(Stock.class).correct(1, pause));
		successor.expire("product:1");

		this.callers.complete(() -> successor.get(Stock.class).correct(1, Methods.NOTHING));
		this.callers.complete(() -> successor.get(Stock.class).correct(1, Methods.NOTHING));

		holder.resumeAndFailWith(LockLostException.class);
		assertThat(stock()).containsExactly(-2, 0);
	}

	@Test
	void basketsInOppositeOrdersAreAllServed() {
		List<Instance> shop = List.of(start(), start());

		assertThat(concurrently(shop, 10, true, (instance, basket) -> instance.get(Orders.class)
			.placeLocked(basket, instance.get(Stock.class)::correctInCaller))).isEmpty();
		assertThat(stock()).containsExactly(-10, -10);
		assertThat(order(shop, 10, true, (stock, id) -> stock.correct(id, Methods.NOTHING))).isEmpty();
		assertThat(stock()).containsExactly(-20, -20);
		assertThat(shop).flatMap(Instance::reports).isEmpty();
	}

	private Instance start() {
		YamlPropertiesFactoryBean yaml = new YamlPropertiesFactoryBean();
		yaml.setResources(new ByteArrayResource(Manual.readmeYaml().getBytes(StandardCharsets.UTF_8)));
		return instance(8, "redis",
				yaml.getObject()
					.entrySet()
					.stream()
					.map((property) -> property.getKey() + "=" + property.getValue())
					.filter((property) -> property.startsWith("lock."))
					.toArray(String[]::new));
	}

}
