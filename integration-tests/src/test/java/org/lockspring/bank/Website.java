package org.lockspring.bank;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.core.NamedLocks;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingSupplier;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** The routes of one instance for {@link Customers}. */
@RestController
class Website {

	/** A request with this header fails. It is no part of what was submitted. */
	static final String DECLINED = "declined";

	private final Map<Long, Call> calls = new ConcurrentHashMap<>();

	private volatile CountDownLatch editors;

	@Autowired
	private Teller teller;

	@Autowired
	private NamedLocks locks;

	@Autowired
	private TransactionTemplate transaction;

	@Autowired
	private Ledger ledger;

	@Autowired
	private Stack stack;

	public void announce(List<Call> calls, int editors) {
		calls.forEach((call) -> this.calls.put(call.id(), call));
		this.editors = new CountDownLatch(editors);
	}

	@PostMapping("/submissions")
	@RejectDuplicates(within = "1h")
	public void submit(@RequestParam long id, @RequestHeader Map<String, String> headers) throws InterruptedException {
		if (headers.containsKey(DECLINED)) {
			throw new ResponseStatusException(HttpStatus.PAYMENT_REQUIRED);
		}
		this.teller.serve(this.calls.get(id), new CountDownLatch(1));
	}

	/**
	 * All editors of a round have a connection before the first one acquires its lock.
	 */
	@PostMapping("/edits/{id}/open")
	public long open(@PathVariable long id, @RequestParam String key) {
		Call call = this.calls.get(id);
		try (Stack.Scope scope = this.stack.choose(call.tenant())) {
			return this.transaction.execute((status) -> ThrowingSupplier.of(() -> {
				this.ledger.queryNumber("SELECT 1");
				this.editors.countDown();
				this.editors.await();
				this.locks.acquire(key, "editor " + id, Duration.ofMinutes(15));
				return this.ledger.balance(call.steps().get(0).from());
			}).get());
		}
	}

	/** Only the named lock protects this deposit, which it releases before it writes. */
	@PostMapping("/edits/{id}/save")
	public boolean save(@PathVariable long id, @RequestParam String key, @RequestParam long balance) {
		Call call = this.calls.get(id);
		int account = call.steps().get(0).from();
		try (Stack.Scope scope = this.stack.choose(call.tenant())) {
			return this.transaction.execute((status) -> {
				boolean held = this.locks.release(key, "editor " + id);
				this.ledger.setBalance(account, balance + id);
				this.ledger.book(call.booking(), -1, account, id);
				return held;
			});
		}
	}

}
