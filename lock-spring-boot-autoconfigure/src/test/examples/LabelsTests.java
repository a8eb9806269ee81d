package example;

import org.junit.jupiter.api.Test;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.memory.LockFaults;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests the README's use of the template. */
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

}
