package org.lockspring.sample;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.AutoConfigureLocks;
import org.lockspring.memory.LockFaults;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.annotation.Import;
import org.springframework.http.MediaType;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.test.web.servlet.assertj.MvcTestResult;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.then;

/** A slice test with locks, which needs neither Redis nor a database. */
@Tag("extended")
@WebMvcTest(controllers = LedgerController.class, properties = "lock.wait-time=0s")
@AutoConfigureLocks
@Import(TransferService.class)
@MockitoBean(types = TransactionTemplate.class)
class LedgerControllerTests {

	@Autowired
	private MockMvcTester mvc;

	@Autowired
	private LockFaults faults;

	@MockitoBean
	private Ledger ledger;

	@Test
	void movesMoney() {
		given(this.ledger.balance("alice")).willReturn(100L);
		assertThat(transfer()).hasStatusOk();
		then(this.ledger).should().store("alice", 90);
	}

	@Test
	void refusesATransferWhileAnotherInstanceHoldsAnAccount() {
		this.faults.makeBusy("account:bob");
		assertThat(transfer()).hasStatus(409).bodyText().contains("Account busy");
		then(this.ledger).shouldHaveNoInteractions();
	}

	private MvcTestResult transfer() {
		return this.mvc.post()
			.uri("/transfers")
			.contentType(MediaType.APPLICATION_JSON)
			.content("{\"from\": \"alice\", \"to\": \"bob\", \"amount\": 10}")
			.exchange();
	}

}
