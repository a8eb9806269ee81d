package org.lockspring.core;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.Function;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.memory.MemoryLockBackend;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** What callers see of shared locks. The simulation checks their waiting. */
class SharedLocksTests {

	private static final LockSettings SETTINGS = new LockSettings("shop");

	private static final LockRequest WRITE = LockRequest.of("prices");

	private static final LockRequest READ = WRITE.withShared(true);

	private final LockstepTime time = new LockstepTime();

	private final MemoryLockBackend store = this.time.store();

	private final LockTemplate template = this.time.template(this.store, SETTINGS);

	private final LockTemplate other = this.time.template(this.store, SETTINGS);

	@Test
	void readersOfOneProcessShareAnEntryAndEachHasItsOwnLease() {
		LockLease expiring = this.template.acquireDetached(READ.withAutoRenew(false));
		LockLease renewed = this.template.acquireDetached(READ);
		assertThat(this.template.locks()).hasSize(2).allMatch(LocalLock::shared);
		assertThat(this.template.locks().stream().map(LocalLock::owner).distinct()).hasSize(1);
		expiring.extend(Duration.ofSeconds(1));
		this.time.advance(Duration.ofMinutes(5));
		assertThat(List.of(expiring.isValid(), renewed.isValid())).containsExactly(false, true);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.other.acquireDetached(WRITE))
			.withMessageContaining("held by readers");
		renewed.close();
		assertThat(this.other.isLocked("prices")).isFalse();
	}

	@Test
	void readerBehindAWriterThatTriesOnceIsNotRefusedWithIt() throws Exception {
		this.other.acquireDetached(READ);
		CompletableFuture<Void> network = new CompletableFuture<>();
		Function<Object[], Future<?>> late = (attempt) -> network
			.thenCompose((arrived) -> this.store.acquire((LockAttempt) attempt[0]));
		LockTemplate locks = this.time.template(storeWith("acquire", late), SETTINGS);
		Future<Optional<String>> writer = this.time.start(() -> locks.tryExecute(WRITE, (lease) -> "written"));
		Future<Optional<String>> reader = this.time.start(() -> locks.tryExecute(READ, (lease) -> "read"));
		network.complete(null);
		assertThat(writer.get()).isEmpty();
		assertThat(reader.get()).contains("read");
	}

	@Test
	void sharedInsideExclusiveReenters() {
		LockMode mode = this.template.execute(WRITE.withMode(LockMode.CORRECTNESS),
				(outer) -> this.template.execute(READ, LockLease::mode));
		assertThat(mode).isEqualTo(LockMode.CORRECTNESS);
	}

	@Test
	void exclusiveInsideSharedIsRefusedAtOnce() {
		LockRequest patient = WRITE.withWaitTime(Duration.ofHours(1));
		this.template.execute(READ, (lease) -> assertRefused(() -> this.template.acquire(patient), "wait for itself"));
		try (LockLease lease = this.template.acquire(READ)) {
			assertRefused(() -> this.template.acquire(patient), "wait for itself");
			assertThat(this.template.tryAcquire(WRITE)).isEmpty();
		}
	}

	@Test
	void callThatAsksForBothHoldsTheWriteLock() {
		for (List<LockRequest> both : List.of(List.of(READ, WRITE), List.of(WRITE, READ))) {
			this.template.executeAll(both, (lease) -> assertThat(this.other.tryAcquire(READ)).isEmpty());
		}
	}

	@Test
	void operatorRevokesAllReadersOfAnEntry() {
		List<LockLease> leases = List.of(this.template.acquireDetached(READ), this.template.acquireDetached(READ));
		assertThat(this.template.revoke("prices", this.template.locks().get(0).owner(), "it hangs")).isTrue();
		assertThat(leases).noneMatch(LockLease::isValid);
		assertThat(this.other.isLocked("prices")).isFalse();
	}

	@Test
	void registryOffersAReadWriteLock() {
		ReadWriteLock lock = new LockRegistry(this.template, LockMode.CORRECTNESS).obtainReadWrite("prices");
		assertThat(lock.readLock().tryLock()).isTrue();
		assertThat(CompletableFuture.supplyAsync(() -> {
			boolean read = lock.readLock().tryLock();
			lock.readLock().unlock();
			return read && !lock.writeLock().tryLock();
		}).join()).isTrue();
		assertRefused(lock.writeLock()::lock, "wait for itself");
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock.writeLock()::unlock);
		lock.readLock().unlock();
		assertThat(lock.writeLock().tryLock()).isTrue();
		assertThat(lock.readLock().tryLock()).isTrue();
		lock.writeLock().unlock();
		assertThat(this.other.tryAcquire(READ)).as("another reader after a downgrade").isEmpty();
		lock.readLock().unlock();
		assertThat(this.other.isLocked("prices")).isFalse();
	}

	@Test
	void sharedLockHasNoTokenAndNoPermits() {
		assertThatIllegalArgumentException().isThrownBy(() -> READ.withMode(LockMode.CORRECTNESS))
			.withMessageContaining("fencing token");
		assertThatIllegalArgumentException().isThrownBy(() -> READ.withPermits(2)).withMessageContaining("any number");
	}

	@Test
	void writerInAnotherStoreIsRefused() {
		LockBackends two = new LockBackends(this.store, this.time.store());
		LockRequest fenced = WRITE.withMode(LockMode.CORRECTNESS);
		assertRefused(() -> two.validateShared(List.of(fenced.withName("prices"), READ.withName("prices"))),
				"exclude each other");
		try (LockTemplate split = new LockTemplate(two, SETTINGS, List.of())) {
			split.acquireDetached(READ).close();
			assertRefused(() -> split.acquireDetached(fenced), "exclude each other");
			split.acquireDetached(fenced.withKey("stock")).close();
		}
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void firstReaderWarnsOfWritersInAnotherStore(CapturedOutput output) {
		this.template.acquireDetached(READ).close();
		try (LockTemplate single = new LockTemplate(new LockBackends(this.store, null), SETTINGS, List.of())) {
			single.acquireDetached(READ).close();
		}
		assertThat(output).doesNotContain("is shared");
		try (LockTemplate split = new LockTemplate(new LockBackends(this.store, this.time.store()), SETTINGS,
				List.of())) {
			split.acquireDetached(READ).close();
			split.acquireDetached(READ.withKey("stock")).close();
		}
		assertThat(output.getOut().lines().filter((line) -> line.contains("WARN") && line.contains("is shared")))
			.singleElement()
			.asString()
			.contains("'prices'", "lock.correctness.backend");
	}

	@Test
	void storeWithoutSharedLocksStopsTheApplication() {
		LockBackend plain = storeWith("supportsSharedLocks", (arguments) -> false);
		new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
			.withPropertyValues("lock.namespace=shop")
			.withBean(LockBackend.class, () -> plain)
			.withBean(Orders.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Orders#place", "no shared locks", "'redis' or 'jdbc'"));
	}

	private LockBackend storeWith(String name, Function<Object[], ?> replacement) {
		return (LockBackend) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { LockBackend.class },
				(proxy, method, arguments) -> method.getName().equals(name) ? replacement.apply(arguments)
						: method.invoke(this.store, arguments));
	}

	private static Object assertRefused(Runnable call, String reason) {
		return assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(call::run)
			.withMessageContaining(reason);
	}

	static class Orders {

		@DistributedLock(key = "prices", shared = true)
		public void place() {
		}

	}

}
