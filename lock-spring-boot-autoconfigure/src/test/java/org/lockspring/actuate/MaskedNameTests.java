package org.lockspring.actuate;

import java.util.List;
import java.util.Map;
import java.util.Set;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockRequest;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.assumption.UnmetAssumptions;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.sql.internal.BlockedLocks;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The user of a named lock is as private as its key. */
@Tag("extended")
class MaskedNameTests {

	private static final SecurityContext USER = SecurityContext.NONE;

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockBackends backends = new LockBackends(this.store, this.store);

	private final LockSettings settings = LongTtl.settings("app");

	private final LockTemplate template = new LockTemplate(this.store, this.settings);

	private final LockAssumptions assumptions = new LockAssumptions(this.backends, List::of, UnmetAssumptions.WARN,
			LongTtl.VALUE);

	@AfterEach
	void close() {
		this.assumptions.close();
		this.template.close();
	}

	@ParameterizedTest
	@CsvSource({ "alice, alice", "zo\u00eb, em_Dqw" })
	void nameIsShownOnlyWithTheKey(String name, String stored) {
		NamedLocks named = new NamedLocks(this.backends, this.settings, List.of());
		named.acquire("draft", name, LongTtl.VALUE);
		CheckedThread waiter = new CheckedThread(
				() -> this.template.execute(LockRequest.of("draft").withWaitTime(LongTtl.VALUE), (lease) -> null));
		waiter.start();
		await().until(() -> this.template.locks().stream().anyMatch((lock) -> lock.heldBy() != null));
		Map<String, Object> shown = endpoint(Show.ALWAYS).locks(USER, null, null);
		List<Map<String, ?>> masked = List.of(endpoint(Show.NEVER).locks(USER, null, null),
				endpoint(Show.NEVER).find(USER, null, "draft"));
		named.release("draft", name);
		waiter.assertSucceeds();
		assertThat(shown.get("allInstances")).asString().contains(stored);
		assertThat(shown.get("thisInstance")).asString().contains("the name " + LockRequest.describe(name));
		assertThat(masked).allSatisfy((response) -> {
			assertThat(response.get("allInstances")).asString().contains("owner=******", "the name '******' until");
			assertThat(response.get("thisInstance")).asString().contains("the name '******'");
			assertThat(response.toString()).doesNotContain(name, stored);
		});
		assertThat(masked.get(0).toString()).doesNotContain("draft");
		assertThat(masked.get(1).toString()).contains("key=draft").doesNotContain("key=******");
	}

	private LocksEndpoint endpoint(Show keys) {
		return new LocksEndpoint(this.template, new HeldLocks(this.backends, this.settings), this.assumptions,
				() -> null, new BlockedLocks(), "app", keys, Set.of());
	}

}
