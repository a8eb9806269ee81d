package org.lockspring.manual;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.regex.Pattern;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockRegistry;
import org.lockspring.testing.Manual;
import org.lockspring.transaction.LockedTransactionTemplate;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.StringUtils;
import org.springframework.web.util.HtmlUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** The examples and the defaults in the Javadoc of the types that users start from. */
@Import(JavadocExamplesTests.Accounts.class)
class JavadocExamplesTests extends ExampleFixture {

	private final Work labels = new Work();

	private final Work importer = new Work();

	@Autowired
	private LockRegistry registry;

	@Autowired
	private PlatformTransactionManager transactionManager;

	@Autowired
	private Accounts accounts;

	@Autowired
	private JdbcTemplate jdbc;

	@BeforeEach
	void createAccounts() {
		this.jdbc.execute("CREATE TABLE account (id VARCHAR PRIMARY KEY, balance BIGINT)");
		this.jdbc.update("INSERT INTO account VALUES ('alice', 100), ('bob', 100)");
	}

	@AfterEach
	void dropAccounts() {
		this.jdbc.execute("DROP TABLE account");
	}

	@ParameterizedTest
	@ValueSource(strings = { "annotation/DistributedLock", "core/LockTemplate", "core/LockRegistry",
			"transaction/LockedTransactionTemplate" })
	void javadocShowsCodeOfThisClass(String type) {
		String tested = StringUtils
			.trimAllWhitespace(Manual.read(Path.of("src/test/java/org/lockspring/manual/JavadocExamplesTests.java")));
		List<String> examples = Pattern.compile("(?s)<pre>(.*?)</pre>")
			.matcher(Manual.read(Manual.LIBRARY.resolve("src/main/java/org/lockspring/" + type + ".java")))
			.results()
			.map((example) -> HtmlUtils.htmlUnescape(example.group(1).replaceAll("(?m)^\\s*\\*", "")))
			.toList();
		assertThat(examples).isNotEmpty()
			.allMatch((example) -> tested.contains(StringUtils.trimAllWhitespace(example)), "is tested here");
	}

	@Test
	void keyAloneHasTheDefaults() {
		long id = 7;
		String label = this.locks.execute("order:" + id, (lease) -> this.labels.print(id));

		assertThat(label).isEqualTo("Label 7");
		assertThat(this.labels.requests).singleElement()
			.returns(LockMode.EFFICIENCY, LockRequest::mode)
			.returns(Duration.ZERO, LockRequest::waitTime)
			.returns(Duration.ofSeconds(30), LockRequest::ttl)
			.returns(null, LockRequest::maxHold);
	}

	@Test
	void requestReplacesTheDefaults() {
		// The key is plain text, never an expression. Each with... method returns a copy
		LockRequest request = LockRequest.of("import")
			.withWaitTime(Duration.ofSeconds(5))
			.withMaxHold(Duration.ofHours(5));
		this.locks.executeWithoutResult(request, (lease) -> this.importer.run());

		assertThat(this.importer.requests).singleElement()
			.returns(Duration.ofSeconds(5), LockRequest::waitTime)
			.returns(Duration.ofHours(5), LockRequest::maxHold);
		awaitFree("import");
	}

	@Test
	void registryUnlocksAfterTheWork() throws InterruptedException {
		long id = 7;
		Lock lock = this.registry.obtain("order:" + id);
		if (!lock.tryLock(5, TimeUnit.SECONDS)) {
			throw new IllegalStateException("Order " + id + " is busy");
		}
		try {
			this.labels.print(id);
		}
		finally {
			lock.unlock();
		}

		assertThat(this.labels.requests).singleElement()
			.returns("order:7", LockRequest::key)
			.returns(LockMode.EFFICIENCY, LockRequest::mode)
			.returns(Duration.ofSeconds(30), LockRequest::ttl)
			.returns(null, LockRequest::maxHold);
		awaitFree("order:7");
	}

	@Test
	void transactionCommitsOnlyUnderItsLock() {
		withdraw("alice", 10);
		awaitFree("account:alice");
		this.faults.lose("account:alice");
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> withdraw("alice", 20));
		assertThat(balances()).containsExactly(90L, 100L);
	}

	private void withdraw(String id, long amount) {
		LockedTransactionTemplate locked = new LockedTransactionTemplate(this.locks, this.transactionManager);
		LockRequest request = LockRequest.of("account:" + id)
			.withMode(LockMode.CORRECTNESS)
			.withWaitTime(Duration.ofSeconds(5));
		locked.executeWithoutResult(request, (status) -> this.accounts.withdraw(id, amount));
	}

	@Test
	void actionWithoutAResultCanRollBackOrFail() {
		LockedTransactionTemplate locked = new LockedTransactionTemplate(this.locks, this.transactionManager);
		LockRequest request = LockRequest.of("account:alice").withMode(LockMode.CORRECTNESS);
		locked.executeWithoutResult(request, (status) -> {
			this.accounts.withdraw("alice", 10);
			status.setRollbackOnly();
		});
		IllegalStateException failure = new IllegalStateException();
		assertThatIllegalStateException().isThrownBy(() -> locked.executeWithoutResult(request, (status) -> {
			this.accounts.withdraw("alice", 20);
			throw failure;
		})).isSameAs(failure);
		assertThat(balances()).containsExactly(100L, 100L);
		awaitFree("account:alice");
	}

	@Test
	void annotatedTransferCommitsOnlyUnderBothLocks() {
		this.accounts.transfer("alice", "bob", 10);
		for (String key : List.of("wallet:alice", "wallet:bob")) {
			awaitFree(key);
			this.faults.lose(key);
			assertThatExceptionOfType(LockLostException.class)
				.isThrownBy(() -> this.accounts.transfer("alice", "bob", 20));
		}
		assertThat(balances()).containsExactly(90L, 110L);
	}

	@Test
	void annotatedMethodHasItsKeyAndWaitTime() {
		this.accounts.ship(7);
		assertThat(this.accounts.work().requests).singleElement()
			.returns("order:7", LockRequest::key)
			.returns(Duration.ofSeconds(5), LockRequest::waitTime)
			.returns(Duration.ofSeconds(30), LockRequest::ttl);
	}

	private List<Long> balances() {
		return this.jdbc.queryForList("SELECT balance FROM account ORDER BY id", Long.class);
	}

	static class Accounts {

		private final Work work = new Work();

		@Autowired
		private JdbcTemplate jdbc;

		@DistributedLock(key = "order:#{#id}", waitTime = "5s")
		public void ship(long id) {
			this.work.run();
		}

		@Transactional
		@DistributedLock(key = "{'wallet:' + #from, 'wallet:' + #to}", mode = LockMode.CORRECTNESS, waitTime = "5s")
		public void transfer(String from, String to, long amount) {
			withdraw(from, amount);
			withdraw(to, -amount);
		}

		public void withdraw(String id, long amount) {
			this.jdbc.update("UPDATE account SET balance = balance - ? WHERE id = ?", amount, id);
		}

		public Work work() {
			return this.work;
		}

	}

}
