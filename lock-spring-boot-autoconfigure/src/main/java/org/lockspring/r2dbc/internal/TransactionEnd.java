package org.lockspring.r2dbc.internal;

import java.util.ArrayList;
import java.util.List;

import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.transaction.reactive.TransactionSynchronization;

/** Releases the locks that a transaction keeps, once. */
final class TransactionEnd implements TransactionSynchronization {

	private final List<Mono<Void>> releases = new ArrayList<>();

	private boolean reached;

	/** Return {@code false} if the transaction has ended. */
	synchronized boolean add(Mono<Void> release) {
		return !this.reached && this.releases.add(release);
	}

	@Override
	public Mono<Void> afterCompletion(int status) {
		return release();
	}

	Mono<Void> release() {
		return Flux.defer(() -> Flux.fromIterable(reach())).concatMapDelayError((release) -> release).then();
	}

	private synchronized List<Mono<Void>> reach() {
		List<Mono<Void>> due = this.reached ? List.of() : this.releases;
		this.reached = true;
		return due;
	}

}
