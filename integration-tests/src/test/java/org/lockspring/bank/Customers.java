package org.lockspring.bank;

import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.lockspring.bank.Outcomes.Outcome;

/** People who click twice, and who keep an account open from one request to the next. */
final class Customers {

	/** A lock that is never released fails the test after at least a minute. */
	private static final int MAX_ATTEMPTS = 6000;

	private final List<Branch> branches;

	private final Outcomes outcomes;

	private final Calls calls;

	Customers(List<Branch> branches, Outcomes outcomes, Calls calls) {
		this.branches = branches;
		this.outcomes = outcomes;
		this.calls = calls;
	}

	/** Send each call to both instances at once, and some after a failure on one. */
	void submitTwice() {
		List<Call> round = this.calls.round(Branch.CONNECTIONS);
		this.branches.forEach((branch) -> branch.bean(Website.class).announce(round, 0));
		round.stream().map(this::submitTwice).toList().forEach(CompletableFuture::join);
	}

	private CompletableFuture<Void> submitTwice(Call call) {
		String path = "/submissions?id=" + call.id();
		CompletableFuture<?> declined = (call.id() % 3 != 0) ? CompletableFuture.allOf()
				: this.branches.get(0).post(path, Website.DECLINED, "true");
		return declined.thenCompose((failure) -> this.branches.get(1)
			.post(path)
			.thenAcceptBoth(this.branches.get(0).post(path), (one, other) -> {
				List<Integer> statuses = Stream.of(one, other).map(HttpResponse::statusCode).sorted().toList();
				end(call, statuses.equals(List.of(200, 409)), "a double submission has ended with " + statuses);
			}));
	}

	/**
	 * Open accounts on one instance, and save them on the other.
	 * @param editors transfers get the rest of each pool
	 * @param prefix precedes the key of the transfers in that of the editors
	 */
	void edit(int editors, String prefix) {
		List<Call> edits = this.calls.round(editors)
			.stream()
			.map((call) -> new Call(call.id(), call.tenant(), false, false, call.steps().subList(0, 1)))
			.toList();
		this.branches.forEach((branch) -> branch.bean(Website.class).announce(edits, editors));
		List<CompletableFuture<Void>> responses = new ArrayList<>();
		edits.forEach((call) -> responses.add(edit(call, prefix + call.fromKey(), MAX_ATTEMPTS)));
		this.branches.forEach((branch) -> responses.add(branch.send(this.calls.round(Branch.CONNECTIONS - editors))));
		responses.forEach(CompletableFuture::join);
	}

	private CompletableFuture<Void> edit(Call call, String key, int attempts) {
		return this.branches.get(0).post("/edits/%d/open?key=%s".formatted(call.id(), key)).thenComposeAsync((open) -> {
			if (open.statusCode() == 409 && attempts > 1) {
				return edit(call, key, attempts - 1);
			}
			if (open.statusCode() != 200) {
				return CompletableFuture.runAsync(() -> end(call, false, "an editor has got " + open.statusCode()));
			}
			return this.branches.get(1)
				.post("/edits/%d/save?key=%s&balance=%s".formatted(call.id(), key, open.body()))
				.thenAccept((save) -> end(call, save.body().equals("true"), "an editor has lost its lock"));
		}, CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS));
	}

	private void end(Call call, boolean expected, String violation) {
		this.outcomes.ended(call, expected ? Outcome.DONE : Outcome.FAILED);
		if (!expected) {
			this.outcomes.violated(violation + ": " + call);
		}
	}

}
