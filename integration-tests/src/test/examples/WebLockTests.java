package example;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.web.servlet.assertj.MockMvcTester;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@SpringBootTest
@AutoConfigureMockMvc
class WebLockTests {

	@Autowired
	private LockFaults faults;

	@AfterEach
	void resetLocks() {
		this.faults.reset();
	}

	@Test
	void rejectsADuplicate(@Autowired Comments comments) {
		comments.add(new Comments.Comment("first"), () -> "ann");
		this.faults.makeDuplicates();
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> comments.add(new Comments.Comment("second"), () -> "ann"));
	}

	@Test
	void userIsRecognizedAtAnotherAddress(@Autowired MockMvcTester mvc) {
		assertThat(comment(mvc, "192.0.2.1").principal(() -> "ann")).hasStatusOk();
		assertThat(comment(mvc, "192.0.2.2").principal(() -> "ann")).hasStatus(409);
		assertThat(comment(mvc, "192.0.2.2").principal(() -> "bob")).hasStatusOk();
		assertThat(comment(mvc, "192.0.2.2")).hasStatusOk();
	}

	private static MockMvcTester.MockMvcRequestBuilder comment(MockMvcTester mvc, String address) {
		return mvc.post().uri("/comments").header("X-Forwarded-For", address).contentType("application/json")
			.content("{\"text\": \"Hello\"}");
	}

	@Test
	void onlyTheBusyTenantIsRefused(@Autowired MockMvcTester mvc) {
		this.faults.makeBusy("export:south.example");
		assertThat(mvc.get().uri("http://south.example/tenant-exports/free")).hasBodyTextEqualTo("1");
		this.faults.makeBusy("export:south.example#2");
		assertThat(mvc.post().uri("http://south.example/tenant-exports")).hasStatus(409)
			.bodyText().contains("Two exports are running.").doesNotContain("south");
		assertThat(mvc.post().uri("http://north.example/tenant-exports")).hasStatusOk();
	}

	@Test
	void lateSaveDoesNotOverwriteTheNextEditor(@Autowired Drafts drafts, @Autowired JdbcTemplate jdbc,
			@Autowired LockTemplate locks) {
		jdbc.execute("CREATE TABLE draft AS SELECT 1 id, CAST('old' AS VARCHAR) text, 0 version");
		Drafts.Draft late = drafts.open(1, "alice");
		this.faults.lose("draft:1");
		drafts.save(1, "bob", new Drafts.Draft("new", drafts.open(1, "bob").version()));
		assertThat(drafts.open(1, "alice").text()).isEqualTo("new");
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> drafts.save(1, "alice", late));
		assertThat(locks.isLocked("draft:1")).as("the rollback keeps the lock").isTrue();
	}

}
