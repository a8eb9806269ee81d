package org.lockspring.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Result;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** Shows the statements of a batch to the snapshot of its transaction. */
final class WatchedBatch implements Batch {

	private final Batch target;

	private final WatchedSnapshot snapshot;

	/** That of the first statement which needs one. */
	private @Nullable Mono<Void> check;

	WatchedBatch(Batch target, WatchedSnapshot snapshot) {
		this.target = target;
		this.snapshot = snapshot;
	}

	@Override
	public Batch add(String sql) {
		this.target.add(sql);
		if (this.check == null) {
			this.check = this.snapshot.note(sql);
		}
		return this;
	}

	@Override
	public Publisher<? extends Result> execute() {
		return (this.check != null) ? this.check.thenMany(this.target.execute()) : this.target.execute();
	}

}
