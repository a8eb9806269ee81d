package org.lockspring.core;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.SenderLockException;
import org.lockspring.SenderLockException.Reason;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.section.LockedSection;
import org.lockspring.core.internal.section.SenderLease;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.report.Reporter;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.util.Assert;

/**
 * Runs code under the locks that the sender of a request or a message holds. The header
 * {@link FencingTokenHeader} carries their fencing tokens.
 * <p>
 * The token is claimed before the code runs, and again in each transaction that begins in
 * it, as for a lock of this application. A sender that stalls until another one has
 * acquired the lock can therefore write nothing, also if this process stalls between the
 * two claims. {@link CurrentLock} has the sender's lease, and its token protects
 * resources without transactions.
 *
 * @since 0.1.0
 */
public final class SenderLocks implements BeanFactoryAware, AopInfrastructureBean {

	private final StoredNames names;

	private final Reporter reporter = new Reporter();

	private final Supplier<List<LeaseHooks>> participants;

	private final @Nullable Supplier<@Nullable String> currentHeader;

	/**
	 * Create an instance.
	 * @param settings the settings. Applications that change the same resource need the
	 * same namespace
	 * @param participants supplies the participants that claim the tokens
	 * @param currentHeader supplies the header of the request that the current thread
	 * serves, which is {@code null} if there is none; {@code null} if the application
	 * cannot find requests
	 */
	public SenderLocks(LockSettings settings, Supplier<? extends List<? extends LeaseParticipant>> participants,
			@Nullable Supplier<@Nullable String> currentHeader) {
		this.names = new StoredNames(settings.namespace());
		this.participants = () -> LeaseHooks.of(participants.get());
		this.currentHeader = currentHeader;
	}

	/** Report mistakes as the application's properties say. Called by Spring. */
	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.reporter.join(beanFactory);
	}

	/**
	 * Run a callback under the lock of the sender of a message.
	 * @param header the header {@value FencingTokenHeader#NAME} of the message;
	 * {@code null} if it has none
	 * @param resource the resource that the callback changes, which is the key of the
	 * sender's lock
	 * @param callback the callback, whose transactions are fenced
	 * @param <T> the type of the result
	 * @param <E> the type of the exception of the callback
	 * @return the result of the callback
	 * @throws SenderLockException if the header has no token for the resource, or a later
	 * acquisition of the lock has claimed the resource
	 * @throws LockOutcomeUnknownException if a later acquisition has claimed the resource
	 * after a transaction of the callback has committed
	 * @throws E if the callback throws it
	 */
	public <T extends @Nullable Object, E extends Throwable> T execute(@Nullable String header, String resource,
			LockCallback<T, E> callback) throws E {
		return executeAll(header, List.of(resource), callback);
	}

	/**
	 * Return whether this instance finds the header of the request that a thread serves.
	 * @return whether {@link #executeAll} can be used
	 */
	public boolean findsHeaders() {
		return this.currentHeader != null;
	}

	/**
	 * Run a callback under the locks of the client whose request the current thread
	 * serves.
	 * @param resources the resources that the callback changes, at least one
	 * @param callback the callback
	 * @param <T> the type of the result
	 * @param <E> the type of the exception of the callback
	 * @return the result of the callback
	 * @throws SenderLockException as {@link #execute}
	 * @throws E if the callback throws it
	 */
	public <T extends @Nullable Object, E extends Throwable> T executeAll(Collection<String> resources,
			LockCallback<T, E> callback) throws E {
		Assert.state(this.currentHeader != null, "Only Spring MVC can find the header of a request");
		return executeAll(this.currentHeader.get(), resources, callback);
	}

	private <T extends @Nullable Object, E extends Throwable> T executeAll(@Nullable String header,
			Collection<String> resources, LockCallback<T, E> callback) throws E {
		LockedSection section = open(header, resources);
		try {
			claim(section.entering(), Admission.PLAIN);
		}
		catch (Throwable ex) {
			section.leave(ex);
			throw ex;
		}
		T result = section.call(callback);
		section.leave(null);
		return result;
	}

	/** Claim the tokens. Blocks while the transactions of older holders are open. */
	void claim(List<SenderLease> leases, Admission admission) {
		if (leases.isEmpty()) {
			return;
		}
		List<LeaseHooks> all = this.participants.get();
		for (SenderLease lease : leases) {
			all.forEach((participant) -> participant.acquiring(lease.request(), admission));
			all.forEach((participant) -> participant.acquired(lease, admission));
		}
		all.forEach((participant) -> participant.acquiredAll(leases, admission));
	}

	/**
	 * Return a critical section with the leases in the order of their names, in which all
	 * callers claim them. A callback that runs inside another one uses its leases.
	 */
	LockedSection open(@Nullable String header, Collection<String> resources) {
		Assert.notEmpty(resources, "A call under a sender's locks needs at least one resource");
		Map<String, FencingToken> tokens;
		try {
			tokens = FencingTokenHeader.parse((header != null) ? header : "");
		}
		catch (IllegalArgumentException ex) {
			throw new SenderLockException(Reason.MALFORMED, String.join(", ", resources),
					String.valueOf(ex.getMessage()), ex);
		}
		return LockedSection.ofSender(resources.stream().distinct().sorted().map((resource) -> {
			FencingToken token = tokens.get(resource);
			if (token == null) {
				throw new SenderLockException(Reason.MISSING, resource,
						("The header %s has no token for %s. The thread that sends the call must hold the lock with "
								+ "this key and mode = CORRECTNESS, and its application must send tokens to this one "
								+ "(lock.fencing.http.hosts)")
							.formatted(FencingTokenHeader.NAME, LockRequest.describe(resource)),
						null);
			}
			return CurrentLock.leases(resource)
				.stream()
				.filter((lease) -> lease instanceof SenderLease held && held.isOf(resource, token))
				.map(SenderLease.class::cast)
				.findFirst()
				.orElseGet(() -> new SenderLease(resource, this.names.of(resource), token, this.participants.get(),
						this.reporter));
		}).toList());
	}

}
