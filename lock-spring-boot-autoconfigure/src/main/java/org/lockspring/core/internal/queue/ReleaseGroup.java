package org.lockspring.core.internal.queue;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.internal.BulkRequests;

/**
 * Collects the releases of one critical section for the stores that would otherwise block
 * for each. It belongs to one thread, which must {@link #send} it.
 */
public final class ReleaseGroup {

	private final Map<BulkRequests, List<Member>> members = new LinkedHashMap<>();

	private final List<Runnable> followers = new ArrayList<>();

	CompletionStage<Ownership> add(BulkRequests store, LockEntry entry) {
		Member member = new Member(entry, new CompletableFuture<>());
		this.members.computeIfAbsent(store, (absent) -> new ArrayList<>()).add(member);
		return member.sent().thenCompose(Function.identity());
	}

	/** Take a step on this thread when the releases are sent, after the earlier steps. */
	public CompletableFuture<Void> then(Supplier<CompletableFuture<Void>> step) {
		CompletableFuture<Boolean> turn = new CompletableFuture<>();
		this.followers.add(() -> turn.complete(true));
		return turn.thenCompose((taken) -> step.get());
	}

	/** Send the releases. Failures go to their answers. */
	public void send() {
		// Clients give up the requests of an interrupted thread
		boolean interrupt = Thread.interrupted();
		try {
			this.members.forEach(ReleaseGroup::send);
			this.followers.forEach(Runnable::run);
		}
		finally {
			if (interrupt) {
				Thread.currentThread().interrupt();
			}
		}
	}

	private static void send(BulkRequests store, List<Member> members) {
		try {
			List<CompletionStage<Ownership>> answers = store.releaseAll(members.stream().map(Member::entry).toList());
			for (int i = 0; i < members.size(); i++) {
				members.get(i).sent().complete(answers.get(i));
			}
		}
		catch (RuntimeException | Error ex) {
			members.forEach((member) -> member.sent().completeExceptionally(ex));
		}
	}

	private record Member(LockEntry entry, CompletableFuture<CompletionStage<Ownership>> sent) {
	}

}
