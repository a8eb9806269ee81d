package org.lockspring.bank;

import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;

import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRetryPredicate;
import org.lockspring.bank.Outcomes.Outcome;

import org.springframework.http.HttpStatus;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Serves the requests of one instance. */
@RestController
class Teller {

	private final Map<Long, Request> announced = new ConcurrentHashMap<>();

	private final Queue<CompletableFuture<Boolean>> tasks = new ConcurrentLinkedQueue<>();

	private final Counter counter;

	private final Counter.Vault vault;

	private final Outcomes outcomes;

	private final Stack stack;

	Teller(Counter counter, Counter.Vault vault, Outcomes outcomes, Stack stack) {
		this.counter = counter;
		this.vault = vault;
		this.outcomes = outcomes;
		this.stack = stack;
	}

	/** Prepare for requests that wait for each other before they take their locks. */
	void announce(List<Call> calls) {
		CountDownLatch arrived = new CountDownLatch(calls.size());
		calls.forEach((call) -> this.announced.put(call.id(), new Request(call, arrived)));
	}

	@PostMapping("/calls/{id}")
	void serve(@PathVariable long id) throws InterruptedException {
		Request request = this.announced.remove(id);
		serve(request.call(), request.arrived());
	}

	void serve(Call call, CountDownLatch arrived) throws InterruptedException {
		try (Stack.Scope filter = chooseTenant(call, call.tenantByAdvice())) {
			try {
				if (call.readsFirst()) {
					this.counter.read(call);
				}
			}
			finally {
				arrived.countDown();
			}
			arrived.await();
			runAsTeller(call);
		}
	}

	private Stack.Scope chooseTenant(Call call, boolean byAdvice) {
		return this.stack.choose((byAdvice && !this.stack.hasLeasesPerTenant()) ? null : call.tenant());
	}

	@ExceptionHandler(AccessDeniedException.class)
	@ResponseStatus(HttpStatus.FORBIDDEN)
	void denied() {
	}

	private void runAsTeller(Call call) {
		SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "ROLE_TELLER"));
		try {
			run(call);
		}
		catch (RuntimeException ex) {
			this.outcomes.failed(call, ex);
			throw ex;
		}
		finally {
			SecurityContextHolder.clearContext();
		}
	}

	private void run(Call call) {
		if (call.steps().isEmpty()) {
			return;
		}
		Runnable inner = () -> run(call.inner());
		switch (call.entry()) {
			case ANNOTATED -> this.counter.annotated(call, inner);
			case WITHOUT_TRANSACTION -> this.counter.withoutTransaction(call, inner);
			case TEMPLATE -> this.counter.template(call, inner);
			case LOCKED_TEMPLATE -> this.counter.lockedTemplate(call, inner);
			case ONCE_FOREVER -> this.counter.onceForever(call, inner);
			case ONCE_DAILY -> this.counter.onceDaily(call, inner);
			case TRANSACTION -> this.counter.transaction(call, inner);
			case TRANSACTION_AFTER_READ -> this.counter.transactionAfterRead(call, inner);
			case LISTENER -> this.counter.listener(call, inner);
			case BUSY_LISTENER -> this.counter.busyListener(call, inner);
			case RETRY -> this.counter.retry(call, inner);
			case ASYNC ->
				this.tasks.add(this.counter.async(() -> runTask(call.inner().withId(this.outcomes.nextId()))));
			case FORBIDDEN -> openVault(call);
		}
	}

	private void openVault(Call call) {
		try {
			this.vault.open();
		}
		catch (LockNotAcquiredException ex) {
			this.outcomes.violated("a denied caller has kept its lock: " + call);
			throw ex;
		}
	}

	private void runTask(Call task) {
		try (Stack.Scope scope = chooseTenant(task, true)) {
			runAsTeller(task);
			this.outcomes.ended(task, Outcome.DONE);
		}
		catch (RuntimeException ex) {
			this.outcomes.ended(task, new LockRetryPredicate().test(ex) ? Outcome.REFUSED : Outcome.FAILED);
		}
	}

	void awaitTasks() {
		while (!this.tasks.isEmpty()) {
			this.tasks.remove().join();
		}
	}

	private record Request(Call call, CountDownLatch arrived) {
	}

}
