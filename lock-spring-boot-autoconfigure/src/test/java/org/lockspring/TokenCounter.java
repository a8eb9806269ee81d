package org.lockspring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;

/** A number that only the lock protects, and the tokens in the order of its updates. */
public final class TokenCounter {

	private final List<Long> tokens = new ArrayList<>();

	private volatile int value;

	/**
	 * Let each process raise the number, each time under the lock.
	 * @param processes a template for each process
	 * @param rounds how often each does it
	 * @param waitTime how long each waits for the lock
	 */
	public void raise(List<LockTemplate> processes, int rounds, Duration waitTime) {
		LockRequest request = LockRequest.of("k")
			.withMode(LockMode.CORRECTNESS)
			.withTtl(LongTtl.VALUE)
			.withWaitTime(waitTime);
		List<CompletableFuture<Void>> done = new ArrayList<>();
		for (LockTemplate process : processes) {
			CompletableFuture<Void> end = new CompletableFuture<>();
			done.add(end);
			new Thread(() -> {
				try {
					for (int i = 0; i < rounds; i++) {
						process.execute(request, (lease) -> raise(lease.fencingToken().value()));
					}
					end.complete(null);
				}
				catch (Throwable ex) {
					end.completeExceptionally(ex);
				}
			}).start();
		}
		CompletableFuture.allOf(done.toArray(CompletableFuture[]::new)).join();
	}

	/**
	 * Disturb the processes again and again, but not before one of them has raised the
	 * number meanwhile: on a slow machine, none would get ahead otherwise.
	 * @param fault what happens to them
	 * @param pause the shortest time between two faults
	 * @return ends the faults
	 */
	public AutoCloseable disturb(Runnable fault, Duration pause) {
		Thread thread = new Thread(() -> {
			try {
				while (true) {
					int before = this.value;
					fault.run();
					Thread.sleep(pause.toMillis());
					while (this.value == before) {
						Thread.sleep(1);
					}
				}
			}
			catch (InterruptedException ex) {
				// The end
			}
		});
		thread.start();
		return () -> {
			thread.interrupt();
			thread.join();
		};
	}

	private int raise(long token) {
		int read = this.value;
		Thread.yield();
		this.value = read + 1;
		this.tokens.add(token);
		return read;
	}

	public int value() {
		return this.value;
	}

	/**
	 * Fail unless no update was lost and the tokens rose with every one.
	 * @param expected the number of updates
	 */
	public void verify(int expected) {
		assertThat(this.value).isEqualTo(expected);
		assertThat(this.tokens).hasSize(expected).doesNotHaveDuplicates().isSorted();
	}

}
