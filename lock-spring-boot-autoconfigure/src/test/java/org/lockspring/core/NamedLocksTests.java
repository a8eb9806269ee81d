package org.lockspring.core;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockHolder;
import org.lockspring.LockKeyException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SharedStore;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

/** Named locks on two instances that share a real store. */
@UsesServer({ "redis", "postgresql" })
class NamedLocksTests {

	private static final LockSettings SETTINGS = new LockSettings("app");

	private static final Duration TTL = Duration.ofMinutes(15);

	private final String key = UUID.randomUUID().toString();

	private final List<AutoCloseable> opened = new ArrayList<>();

	private NamedLocks one;

	private NamedLocks two;

	private LockTemplate template;

	private void connect(SharedStore store) {
		String address = store.address();
		SharedStore.Connection first = SharedStore.connect(address);
		SharedStore.Connection second = SharedStore.connect(address);
		this.one = named(first.backend());
		this.two = named(second.backend());
		this.template = new LockTemplate(second.backend(), SETTINGS);
		this.opened.addAll(List.of(this.template, first, second));
	}

	private static NamedLocks named(LockBackend backend) {
		return new NamedLocks(new LockBackends(backend, null), SETTINGS, List.of());
	}

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable closeable : this.opened) {
			closeable.close();
		}
	}

	private LockHolder holder() {
		return this.template.findHolder(this.key).orElseThrow();
	}

	@ParameterizedTest
	@EnumSource
	void onlyTheSameNameUsesTheLockOnAnotherInstance(SharedStore store) {
		connect(store);
		for (String name : List.of("alice", "a:12", "a-2", "o'hara ", "line\nbreak", "锁".repeat(60), "x".repeat(180))) {
			Instant before = Instant.now();
			this.one.acquire(this.key, name, TTL);
			for (Runnable other : List.<Runnable>of(() -> this.two.acquire(this.key, "a", TTL),
					() -> this.two.extend(this.key, "a", TTL), () -> this.two.release(this.key, "a"))) {
				assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(other::run).satisfies((ex) -> {
					assertThat(ex.getHolder().name()).isEqualTo(name);
					assertThat(ex.getHolder().until()).isBetween(before.plus(TTL).minusSeconds(1),
							Instant.now().plus(TTL));
					assertThat(ex.getMessage()).doesNotContain("\n");
				});
			}
			this.two.acquire(this.key, name, TTL.multipliedBy(2));
			assertThat(holder().remaining()).isGreaterThan(TTL);
			this.two.extend(this.key, name, TTL);
			assertThat(holder().remaining()).isLessThanOrEqualTo(TTL);
			assertThat(this.two.release(this.key, name)).isTrue();
			assertThat(this.one.release(this.key, name)).isFalse();
		}
	}

	@ParameterizedTest
	@EnumSource
	void namesAndCallsExcludeEachOther(SharedStore store) {
		connect(store);
		for (LockMode mode : LockMode.values()) {
			LockRequest request = LockRequest.of(this.key).withMode(mode).withTtl(LongTtl.VALUE);
			this.two.acquire(this.key, "alice", TTL);
			assertThat(this.template.tryAcquire(request)).isEmpty();
			this.two.release(this.key, "alice");
			try (LockLease lease = this.template.acquire(request)) {
				assertThatExceptionOfType(LockNotAcquiredException.class)
					.isThrownBy(() -> this.one.acquire(this.key, "alice", TTL))
					.satisfies((ex) -> assertThat(ex.getHolder().name()).isNull());
			}
			await().until(() -> !this.template.isLocked(this.key));
		}
	}

	@ParameterizedTest
	@EnumSource
	void lockExpiresAndIsNotRestoredByAnExtension(SharedStore store) {
		connect(store);
		this.one.acquire(this.key, "alice", Duration.ofMillis(50));
		await().until(() -> !this.template.isLocked(this.key));
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.one.extend(this.key, "alice", TTL))
			.satisfies((ex) -> assertThat(ex.getHolder()).isNull());
		assertThat(this.two.acquire(this.key, "bob", TTL).name()).isEqualTo("bob");
	}

	@Test
	void badNameAcquiresNothing() {
		MemoryLockBackend store = new MemoryLockBackend();
		for (String name : List.of("", " \t", "x".repeat(181), "锁".repeat(61), "a" + (char) 0xD800)) {
			assertThatExceptionOfType(LockKeyException.class).isThrownBy(() -> named(store).acquire("k", name, TTL))
				.withMessageContaining("180 bytes");
		}
		assertThat(store.findAll("", 1)).isEmpty();
	}

	@Test
	void storeWithoutTheCapabilityRefuses() {
		LockBackend other = mock(LockBackend.class, (call) -> call.getMethod().getName().equals("name") ? "other"
				: call.getMethod().getName().equals("supports") ? true : call.callRealMethod());
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> named(other).acquire("k", "alice", TTL))
			.withMessageContainingAll("'other'", "'redis', 'jdbc' or 'mongodb'");
	}

}
