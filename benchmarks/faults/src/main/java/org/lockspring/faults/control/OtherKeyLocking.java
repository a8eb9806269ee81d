package org.lockspring.faults.control;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.LockTemplate;
import org.lockspring.faults.workload.CorrectnessLocking;
import org.lockspring.faults.workload.Holding;

import org.springframework.context.annotation.Lazy;
import org.springframework.stereotype.Component;

/**
 * Our locks, but readers lock another key than writers.
 */
@Lazy
@Component("control-other-key")
class OtherKeyLocking extends TemplateLocking {

	private static final String OTHER = "-other";

	private final CorrectnessLocking locking;

	OtherKeyLocking(LockTemplate template, CorrectnessLocking locking) {
		super(template);
		this.locking = locking;
	}

	@Override
	public void share(String key, Body body) throws Exception {
		this.locking.share(key + OTHER, (holding) -> body.run(new OtherKey(holding)));
	}

	private record OtherKey(Holding holding) implements Holding {

		@Override
		public @Nullable Long token(String key) {
			return this.holding.token(key + OTHER);
		}

		@Override
		public boolean isValid(String key) {
			return this.holding.isValid(key + OTHER);
		}

	}

}
