package org.lockspring.messaging;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

/** The work of a listener that has no lock itself. Each order is shipped once. */
@Import({ Orders.Warehouse.class, Orders.Express.class })
class Orders {

	private final List<String> attempts = new CopyOnWriteArrayList<>();

	private final List<String> shipped = new CopyOnWriteArrayList<>();

	@Autowired
	private Warehouse warehouse;

	@Autowired
	private Express express;

	void on(String order) {
		this.attempts.add(order);
		if (order.equals("express")) {
			this.express.ship(() -> on("first"));
		}
		else {
			this.warehouse.ship(order);
		}
		this.shipped.add(order);
	}

	int attempts(String order) {
		return Collections.frequency(this.attempts, order);
	}

	List<String> shipped() {
		return this.shipped;
	}

	static class Warehouse {

		@DistributedLock(key = "order:#{#order}", mode = LockMode.CORRECTNESS, once = "forever")
		public void ship(String order) {
			if (order.equals("poison")) {
				throw new IllegalStateException("The order is invalid");
			}
		}

	}

	/** It does not catch the duplicate of its step, which is an error. */
	static class Express {

		@DistributedLock(key = "express", mode = LockMode.CORRECTNESS, once = "forever")
		public void ship(Runnable step) {
			step.run();
		}

	}

}
