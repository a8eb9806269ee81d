package org.lockspring.annotation.internal.cron;

import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.memory.MemoryLockBackend;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.StringUtils;

/** Decides whether a locked cron method takes its ticks, and in which store. */
public record TickRules(LockedMethod method, ConfigurableBeanFactory beans, Reporter reporter) {

	/** Return whether only one instance is meant to run each tick. */
	public boolean wantsTicks() {
		// An author who has set both has chosen how long a tick stays taken
		boolean waiter = !waitTime().isZero() && minHold().compareTo(waitTime()) > 0;
		return exclusive().findAny().isPresent() && !this.method.isOnce() && this.method.leadership() == null && !waiter
				&& !hasZeroMinHold()
				&& !this.reporter.isIntended(Risk.REPEATED_TICK, Report.namesOf(this.method.toString()));
	}

	private boolean hasZeroMinHold() {
		return !this.method.hasMinHold() && LockDeclarations.find(this.method.method(), this.method.type())
			.subList(0, this.method.locks().size())
			.stream()
			.anyMatch((lock) -> StringUtils.hasText(this.beans.resolveEmbeddedValue(lock.getString("minHold"))));
	}

	/** Return the store for the ticks; {@code null} if it cannot keep them. */
	public @Nullable LockBackend store() {
		LockBackends stores = this.beans.getBeanProvider(LockBackends.class).getIfUnique();
		if (stores == null) {
			return null;
		}
		boolean inTransaction = this.method.hasTokens() && stores.transactions() != null;
		LockBackend store = (this.method.hasTokens() && !inTransaction) ? stores.correctness() : stores.efficiency();
		// Other instances share the lock of a transaction, but would not see these ticks
		boolean local = inTransaction && store instanceof MemoryLockBackend;
		return (store != null && store.supportsNamedLocks() && !local) ? store : null;
	}

	/** Return the longest minHold of the locks that exclude all other callers. */
	public Duration minHold() {
		return longest(LockRequest::minHold);
	}

	/** Return the longest wait time of these locks. */
	public Duration waitTime() {
		return longest(LockRequest::waitTime);
	}

	private Duration longest(Function<LockRequest, @Nullable Duration> attribute) {
		return exclusive().map((lock) -> Objects.requireNonNullElse(attribute.apply(lock), Duration.ZERO))
			.max(Comparator.naturalOrder())
			.orElse(Duration.ZERO);
	}

	/** Readers and holders of permits are meant to run side by side. */
	private Stream<LockRequest> exclusive() {
		return this.method.locks()
			.stream()
			.map(PlannedLock::request)
			.filter((request) -> !request.shared() && request.permits() == 1);
	}

}
