package example;

import org.junit.jupiter.api.Test;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

class OrdersWithoutSpringTests {

	private final LockTemplate locks = new LockTemplate(new MemoryLockBackend(), new LockSettings("test"));

	private final Orders orders = new Orders();

	@Test
	void shipsWithTheLock() {
		String result = this.locks.execute("order:7", (lease) -> this.orders.ship(7));
		assertThat(result).isEqualTo("shipped with lock order:7");
	}

	@Test
	void refusesToShipWithoutTheLock() {
		assertThatIllegalStateException().isThrownBy(() -> this.orders.ship(7));
	}

}
