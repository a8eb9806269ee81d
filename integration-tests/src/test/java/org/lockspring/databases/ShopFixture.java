package org.lockspring.databases;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Phaser;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Orders.Stock;
import org.lockspring.testing.RedisServer;

/** Instances of an application with {@link Orders}, JPA and locks in Redis. */
abstract class ShopFixture extends DatabaseFixture {

	private final List<Instance> started = new ArrayList<>();

	private String namespace = UUID.randomUUID().toString();

	ShopFixture(Engine engine) {
		super(engine);
	}

	@AfterEach
	void stop() throws InterruptedException {
		this.callers.finish();
		this.started.forEach(Instance::close);
		this.started.clear();
		this.namespace = UUID.randomUUID().toString();
		this.observer.update("DELETE FROM lock_fence");
	}

	List<Instance> shop() {
		return List.of(instance(8, "redis"), instance(8, "redis"));
	}

	Instance instance(int connections, String backend, String... properties) {
		HikariDataSource pool = Instance.pool(this.database, connections);
		pool.setConnectionTimeout(Callers.PATIENCE.dividedBy(2).toMillis());
		Instance instance = new Instance(pool, backend,
				Stream.concat(Stream.of(Orders.PROPERTY, "lock.namespace=" + this.namespace,
						"lock.efficiency.backend=redis", "lock.on-mistake=fail", "lock.intended.key-in-two-stores=*",
						"spring.data.redis.port=" + RedisServer.shared().port()), Stream.of(properties))
					.toArray(String[]::new));
		this.started.add(instance);
		return instance;
	}

	static void place(Instance instance, Consumer<Stock> work) {
		instance.get(Orders.class).place(List.of(1), Methods.NOTHING, (id) -> work.accept(instance.get(Stock.class)));
	}

	/**
	 * Place orders that have all read their customer before the first one locks.
	 * @param mixed whether the baskets of the second instance are in reverse order
	 * @return the failures
	 */
	List<Throwable> order(List<Instance> shop, int count, boolean mixed, ObjIntConsumer<Stock> take) {
		Phaser read = new Phaser(count);
		return concurrently(shop, count, mixed, (instance, basket) -> {
			IntConsumer product = (id) -> take.accept(instance.get(Stock.class), id);
			instance.get(Orders.class).place(basket, read::arriveAndAwaitAdvance, product);
		});
	}

	List<Throwable> concurrently(List<Instance> shop, int count, boolean mixed,
			BiConsumer<Instance, List<Integer>> order) {
		List<Caller> orders = IntStream.range(0, count)
			.mapToObj((i) -> this.callers
				.start(() -> order.accept(shop.get(i % 2), (mixed && i % 2 == 1) ? List.of(2, 1) : List.of(1, 2))))
			.toList();
		return orders.stream().map(Caller::outcome).flatMap(Optional::stream).toList();
	}

	List<Integer> stock() {
		return this.observer.queryForList("SELECT balance FROM account WHERE id < 3 ORDER BY id", Integer.class);
	}

}
