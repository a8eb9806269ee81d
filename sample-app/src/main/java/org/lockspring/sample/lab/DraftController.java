package org.lockspring.sample.lab;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.sample.lab.Drafts.Draft;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * The requests of the two editors. An application would take the name from the principal.
 * Each action has a JSON body, so other websites need a CORS preflight for it.
 */
@RestController
@RequestMapping("/lab/draft")
class DraftController {

	private static final int MAX_NAME = 30;

	private final Drafts drafts;

	private final LockTemplate locks;

	private final @Nullable String unavailable;

	DraftController(Drafts drafts, LockTemplate locks, LockBackends backends) {
		this.drafts = drafts;
		this.locks = locks;
		LockBackend backend = backends.require(LockMode.EFFICIENCY);
		this.unavailable = backend.supportsNamedLocks() ? null
				: "The backend '%s' has no named locks. Start the sample without a profile, or with 'jdbc'."
					.formatted(backend.name());
	}

	@GetMapping
	Status status() {
		LockHolder holder = (this.unavailable != null) ? null : this.locks.findHolder(Drafts.KEY).orElse(null);
		return new Status(this.drafts.read().text(), holder, this.unavailable);
	}

	@PostMapping("/open")
	Draft open(@RequestBody Editor editor) {
		return drafts().open(editor.name());
	}

	@PostMapping("/save")
	void save(@RequestBody Edit edit) {
		drafts().save(edit.name(), new Draft(edit.text(), edit.version()));
	}

	@PostMapping("/extend")
	void extend(@RequestBody Editor editor) {
		drafts().extend(editor.name(), Drafts.EDITING);
	}

	/** Shorten the ttl, so that the visitor need not wait a minute. */
	@PostMapping("/expire")
	void expire(@RequestBody Editor editor) {
		drafts().extend(editor.name(), Duration.ofSeconds(1));
	}

	@PostMapping("/close")
	void close(@RequestBody Editor editor) {
		drafts().close(editor.name());
	}

	@ExceptionHandler
	ProblemDetail busy(LockNotAcquiredException ex) {
		LockHolder holder = ex.getHolder();
		ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT,
				(holder != null) ? "Somebody else holds the lock." : "Your lock has expired.");
		problem.setProperty("holder", holder);
		return problem;
	}

	@ExceptionHandler
	ProblemDetail late(OptimisticLockingFailureException ex) {
		return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, ex.getMessage());
	}

	private Drafts drafts() {
		if (this.unavailable != null) {
			throw new ResponseStatusException(HttpStatus.CONFLICT, this.unavailable);
		}
		return this.drafts;
	}

	record Status(String text, @Nullable LockHolder holder, @Nullable String unavailable) {
	}

	record Editor(String name) {

		Editor {
			InvalidInputException.check("name", name, MAX_NAME);
		}

	}

	record Edit(String name, String text, long version) {

		Edit {
			InvalidInputException.check("name", name, MAX_NAME);
			InvalidInputException.check("text", text, 500);
		}

	}

}
