package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockSettings;
import org.lockspring.core.OnUnavailable;
import org.lockspring.core.internal.hook.DefaultWait;
import org.lockspring.core.internal.lease.LockEngine;

/** Applies the {@link DefaultWait} of a template to the requests of a blocking call. */
public final class DefaultWaits {

	private final DefaultWait rule;

	private final LockSettings settings;

	public DefaultWaits(LockEngine engine) {
		this.rule = engine.participants(DefaultWait.class).findFirst().orElse(() -> Duration.ZERO);
		this.settings = engine.settings();
	}

	public List<LockRequest> apply(List<LockRequest> requests, @Nullable Object callback) {
		Duration least = this.rule.leastWaitTime();
		if (least.compareTo(this.settings.waitTime()) <= 0 || callback instanceof TriedCallback<?, ?>) {
			return requests;
		}
		Set<String> keys = (callback instanceof DefaultWait.Choice choice) ? choice.keysWithDefaultWait() : Set.of();
		return requests.stream()
			.map((request) -> ((request.waitTime() == null || keys.contains(request.key())) && needsStore(request))
					? request.withWaitTime(least) : request)
			.toList();
	}

	/** Keep the rule from a request whose caller expects a busy lock. */
	public LockRequest exempt(LockRequest request) {
		return (request.waitTime() != null || this.rule.leastWaitTime().isZero()) ? request
				: request.withWaitTime(this.settings.waitTime());
	}

	/** During an outage, any other call would wait that long before it runs unlocked. */
	private boolean needsStore(LockRequest request) {
		return request.mode() == LockMode.CORRECTNESS || this.settings.onUnavailable() != OnUnavailable.RUN;
	}

}
