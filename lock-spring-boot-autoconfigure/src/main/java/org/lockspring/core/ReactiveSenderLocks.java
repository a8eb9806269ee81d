package org.lockspring.core;

import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.SenderLockException;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.core.internal.hook.ReactiveParticipant;
import org.lockspring.core.internal.section.LockedSection;
import org.lockspring.core.internal.section.ReactiveHold;
import org.lockspring.core.internal.section.ReactiveLeases;
import org.lockspring.core.internal.section.Sections;
import org.lockspring.core.internal.section.SenderLease;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.report.Reporter;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Runs reactive chains under the locks that the client of a request holds, as
 * {@link SenderLocks} does with blocking code. The context of the chain must contain the
 * header of the request, with the key {@link FencingTokenHeader#NAME}.
 *
 * @since 0.1.0
 */
public final class ReactiveSenderLocks implements AopInfrastructureBean {

	private final SenderLocks locks;

	private final Sections sections;

	private final Scheduler blocking;

	/**
	 * Create an instance.
	 * @param locks reads the headers and claims the tokens
	 * @param template has the threads for claims, which block while the transaction of an
	 * older holder is open
	 */
	public ReactiveSenderLocks(SenderLocks locks, LockTemplate template) {
		this.locks = locks;
		this.sections = template.sections();
		this.blocking = Schedulers.fromExecutor(template.scheduler());
	}

	/**
	 * Run a chain under the locks of the client.
	 * @param resources the resources that the chain changes, at least one
	 * @param chain creates the chain for each subscription, when the tokens are claimed
	 * @param <T> the type of the values
	 * @return the chain under the locks; fails with {@link SenderLockException} as
	 * {@link SenderLocks#execute}. A value does not mean that the guards have accepted
	 * all tokens, only the completion does
	 */
	public <T> Flux<T> executeAll(Collection<String> resources, Supplier<? extends Publisher<T>> chain) {
		if (resources.isEmpty()) {
			return Flux.deferContextual((context) -> ReactiveLeases.of(context).with(chain));
		}
		return Flux.deferContextual((context) -> {
			LockedSection section = ReactiveLeases.of(context)
				.with(() -> this.locks.open(context.getOrDefault(FencingTokenHeader.NAME, null), resources));
			return ReactiveHold.currentTransaction(this.sections)
				.flatMap((transaction) -> Mono.fromRunnable(() -> claim(section.entering(), transaction.orElse(null)))
					.subscribeOn(this.blocking))
				.thenMany(Flux.<T>deferContextual((inner) -> ReactiveLeases.of(inner).with(chain)))
				.concatWith(Mono.fromRunnable(() -> section.leave(null)))
				.onErrorResume((ex) -> Mono.fromRunnable(() -> section.leave(ex)).then(Mono.error(ex)))
				.contextWrite((around) -> ReactiveLeases.of(around).in(around, section.leases()));
		});
	}

	private void claim(List<SenderLease> leases, ReactiveParticipant.@Nullable Transaction transaction) {
		if (transaction == null) {
			this.locks.claim(leases, Admission.PLAIN);
		}
		else {
			leases.forEach((lease) -> transaction.enter(lease,
					(guards) -> this.locks.claim(List.of(lease), Admission.PLAIN.joining(guards))));
		}
	}

	/**
	 * Return whether the locks of a chain are bound to every thread that runs a part of
	 * it, so that blocking transactions are fenced there.
	 * @return whether the application has enabled the propagation of contexts
	 */
	public boolean reachBlockingCode() {
		SenderLease probe = new SenderLease("probe", "probe", new FencingToken(1, ""), List.of(), new Reporter());
		return Boolean.TRUE.equals(Mono.fromSupplier(() -> CurrentLock.leases().contains(probe))
			.contextWrite((context) -> ReactiveLeases.of(context).in(context, List.of(probe)))
			.block());
	}

}
