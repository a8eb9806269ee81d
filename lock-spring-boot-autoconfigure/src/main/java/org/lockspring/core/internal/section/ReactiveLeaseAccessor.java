package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;

/**
 * Binds the leases of a reactive chain to each thread that runs a part of it, so that
 * blocking transactions there are fenced. Reactor uses it if the application has enabled
 * the propagation of contexts, in Spring Boot with
 * {@code spring.reactor.context-propagation=auto}.
 * <p>
 * Leases that a thread has acquired itself are not passed on to other threads.
 *
 * @since 0.1.0
 */
public final class ReactiveLeaseAccessor implements ThreadLocalAccessor<List<LockLease>> {

	private static final ThreadLocal<@Nullable Bound> current = new ThreadLocal<>();

	@Override
	public Object key() {
		return ReactiveLeases.KEY;
	}

	@Override
	public @Nullable List<LockLease> getValue() {
		Bound bound = current.get();
		return (bound != null) ? bound.leases : null;
	}

	@Override
	public void setValue(List<LockLease> leases) {
		setValue();
		List<LockLease> outermostFirst = new ArrayList<>(leases);
		Collections.reverse(outermostFirst);
		current.set(new Bound(leases, outermostFirst.stream().map(CurrentLock::bind).toList()));
	}

	/** Unbind the leases. */
	@Override
	public void setValue() {
		Bound bound = current.get();
		if (bound != null) {
			bound.scopes.forEach(CurrentLock.Scope::close);
			current.remove();
		}
	}

	private record Bound(List<LockLease> leases, List<CurrentLock.Scope> scopes) {

	}

}
