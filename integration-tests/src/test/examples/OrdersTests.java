package example;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@SpringBootTest
class OrdersTests {

	@Autowired
	private Orders orders;

	@Autowired
	private LockTemplate locks;

	@Autowired
	private LockFaults faults;

	@AfterEach
	void resetLocks() {
		this.faults.reset();
	}

	@Test
	void refusesToShipWhileAnotherInstanceDoes() {
		this.faults.makeBusy("order:7");
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.orders.ship(7));
	}

	@Test
	void reportsThatTheLockWasLost() {
		this.faults.lose("order:7");
		LockRequest request = LockRequest.of("order:7").withMode(LockMode.CORRECTNESS);
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.locks.execute(request, (lease) -> "not a transaction"));
	}

}
