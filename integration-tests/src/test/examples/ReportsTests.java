package example;

import org.junit.jupiter.api.Test;
import org.lockspring.testing.LockMistakes;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

import static org.assertj.core.api.Assertions.assertThat;

@SpringBootTest
class ReportsTests {

	@Test
	void examplesOfTheManualDrawNoReport(@Autowired BeanFactory application) {
		assertThat(LockMistakes.of(application).listWithSuspected()).isEmpty();
	}

}
