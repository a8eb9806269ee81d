package example;

import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Tests the README's use of the template and the registry. */
@SpringBootTest
class LabelsTests {

	@Test
	void printsOnlyTheLabelOfAnOrderThatIsFree(@Autowired Labels labels, @Autowired LockFaults faults) {
		faults.makeBusy("order:7");
		try {
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> labels.print(7));
			assertThat(labels.print(8)).isEqualTo("Label 8");
		}
		finally {
			faults.reset();
		}
	}

	@Test
	void reprintWaitsForTheOrderAndUnlocksIt(@Autowired Labels labels, @Autowired LockTemplate locks) {
		CompletableFuture<String> copy;
		try (LockLease lease = locks.acquire("order:9")) {
			copy = CompletableFuture.supplyAsync(() -> labels.reprint(9));
			await().until(() -> locks.locks().stream().anyMatch((lock) -> lock.owner() == null));
			assertThat(copy).isNotDone();
		}
		assertThat(copy.join()).isEqualTo("Copy of label 9");
		await().until(() -> !locks.isLocked("order:9"));
	}

}
