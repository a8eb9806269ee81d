package example;

import java.time.LocalDate;

import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.AutoConfigureLocks;
import org.lockspring.memory.LockFaults;
import org.lockspring.once.CurrentRun;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.context.jdbc.Sql;

import static org.assertj.core.api.Assertions.assertThat;

@DataJpaTest
@AutoConfigureLocks
@Import({ Invoices.class, JobTests.Statements.class })
class JobTests {

	@Test
	@Sql(statements = { "CREATE TABLE customer AS SELECT 1 AS id", "CREATE TABLE invoice (customer INT)" })
	void createsInvoicesOnce(@Autowired Invoices invoices, @Autowired LockFaults faults, @Autowired JdbcTemplate jdbc) {
		faults.makeDue("daily-invoices");
		invoices.createInvoices();
		invoices.createInvoices();
		assertThat(jdbc.queryForList("SELECT customer FROM invoice")).hasSize(1);
	}

	@Test
	void thePeriodReachesThePlainMethod(@Autowired Statements statements) {
		assertThat(statements.createStatement()).startsWith("Statement of 20");
		assertThat(new Statements().statementOf(LocalDate.of(2030, 1, 2))).isEqualTo("Statement of 2030-01-02");
	}

	static class Statements {

		@DistributedLock(key = "statement", mode = LockMode.CORRECTNESS, once = "@daily")
		public String createStatement() {
			return statementOf(CurrentRun.period().begin().toLocalDate());
		}

		String statementOf(LocalDate day) {
			return "Statement of " + day;
		}

	}

}
