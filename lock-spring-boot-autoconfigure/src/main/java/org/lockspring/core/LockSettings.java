package org.lockspring.core;

import java.time.Duration;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.queue.Owners;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * The defaults for requests, and the rules for all leases. The auto-configuration
 * provides this record as a bean, with the values of the properties {@code lock.*}.
 *
 * @param namespace separates the keys of this application from those of others in the
 * same store; not blank, at most 100 characters
 * @param ttl the time to live of a request without one, 10 ms to 365 days
 * @param waitTime the wait time of a request without one, up to 24 h
 * @param maxHold how long a lease is renewed, counted from its acquisition, or from the
 * latest re-entry or extension; at least the ttl, or {@link LockRequest#NO_MAX_HOLD} for
 * no limit
 * @param onLoss what happens to a critical section when its lock is lost
 * @param handOver how long this process may hand over a lock among its own threads
 * @param onUnavailable what happens to a critical section in EFFICIENCY if the store does
 * not answer
 * @param instance the name under which the store shows the locks of this process: 1 to
 * 180 printable ASCII characters, without a space at the end
 * @param limits the largest call that is accepted
 * @since 0.1.0
 */
public record LockSettings(String namespace, Duration ttl, Duration waitTime, Duration maxHold, OnLoss onLoss,
		HandOverLimits handOver, OnUnavailable onUnavailable, String instance,
		CallLimits limits) implements AopInfrastructureBean {

	/**
	 * Create settings.
	 * @param namespace separates the keys of this application from those of others in the
	 * same store
	 * @param ttl the time to live of a request without one
	 * @param waitTime the wait time of a request without one
	 * @param maxHold how long a lease is renewed
	 * @param onLoss what happens to a critical section when its lock is lost
	 * @param handOver how long this process may hand over a lock among its own threads
	 * @param onUnavailable what happens to a critical section in EFFICIENCY if the store
	 * does not answer
	 * @param instance the name under which the store shows the locks of this process
	 * @param limits the largest call that is accepted
	 * @throws InvalidLockDefinitionException if a value is out of its range
	 */
	public LockSettings {
		if (namespace.isBlank() || namespace.length() > 100) {
			throw new InvalidLockDefinitionException("lock.namespace", "'" + namespace + "' is blank or too long",
					"Set it to 1 to 100 characters, for example the application's name");
		}
		try {
			LockRequest.of("settings").withTtl(ttl).withWaitTime(waitTime);
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidLockDefinitionException("lock.ttl and lock.wait-time", String.valueOf(ex.getMessage()),
					"lock.ttl takes 10ms to 365d, lock.wait-time 0s to 24h", ex);
		}
		if (!instance.matches("[ -~]{0,179}[!-~]")) {
			throw new InvalidLockDefinitionException("lock.instance-name",
					"'" + instance + "' is blank, too long, or has special characters",
					"Set it to 1 to 180 printable ASCII characters, for example the name of the host");
		}
		if (maxHold.compareTo(ttl) < 0) {
			throw new InvalidLockDefinitionException("lock.renewal.max-hold",
					"%s is shorter than lock.ttl %s".formatted(maxHold, ttl), "Set it to at least lock.ttl");
		}
	}

	/**
	 * Create settings with the {@linkplain CallLimits#DEFAULT default limits}.
	 * @param namespace the namespace of the keys
	 * @param ttl the time to live of a request without one
	 * @param waitTime the wait time of a request without one
	 * @param maxHold how long a lease is renewed
	 * @param onLoss what happens to a critical section when its lock is lost
	 * @param handOver how long this process may hand over a lock
	 * @param onUnavailable what happens if the store does not answer
	 * @param instance the name under which the store shows the locks of this process
	 */
	public LockSettings(String namespace, Duration ttl, Duration waitTime, Duration maxHold, OnLoss onLoss,
			HandOverLimits handOver, OnUnavailable onUnavailable, String instance) {
		this(namespace, ttl, waitTime, maxHold, onLoss, handOver, onUnavailable, instance, CallLimits.DEFAULT);
	}

	/**
	 * Create settings with a ttl of 30 s, no wait time, and no limit for the renewal.
	 * @param namespace the namespace of the keys
	 */
	public LockSettings(String namespace) {
		this(namespace, Duration.ofSeconds(30), Duration.ZERO);
	}

	/**
	 * Create settings that renew a lease for as long as it is held.
	 * @param namespace the namespace of the keys
	 * @param ttl the time to live of a request without one
	 * @param waitTime the wait time of a request without one
	 */
	public LockSettings(String namespace, Duration ttl, Duration waitTime) {
		this(namespace, ttl, waitTime, LockRequest.NO_MAX_HOLD, OnLoss.FLAG, HandOverLimits.DEFAULT,
				OnUnavailable.FAIL);
	}

	/**
	 * Create settings for an instance that has no name of its own.
	 * @param namespace the namespace of the keys, which also names the instance
	 * @param ttl the time to live of a request without one
	 * @param waitTime the wait time of a request without one
	 * @param maxHold how long a lease is renewed
	 * @param onLoss what happens to a critical section when its lock is lost
	 * @param handOver how long this process may hand over a lock
	 * @param onUnavailable what happens if the store does not answer
	 */
	public LockSettings(String namespace, Duration ttl, Duration waitTime, Duration maxHold, OnLoss onLoss,
			HandOverLimits handOver, OnUnavailable onUnavailable) {
		this(namespace, ttl, waitTime, maxHold, onLoss, handOver, onUnavailable, defaultInstance(namespace));
	}

	/**
	 * Return the default name of this instance.
	 * @param application the name of the application
	 * @return the names of the application and the host, and the id of the process, for
	 * example {@code orders@host-3 (pid 17)}
	 */
	public static String defaultInstance(String application) {
		return Owners.instance(application);
	}

	/**
	 * Create an owner as every acquisition of this instance has one.
	 * @return a unique text of up to 255 printable ASCII characters
	 */
	public String newOwner() {
		return new Owners(this.instance).get();
	}

	/**
	 * Complete a request with the default durations. A minHold above the default ttl
	 * becomes its ttl.
	 * @param request a request
	 * @return the request, with a ttl and a wait time, and with the limit for its renewal
	 * if these settings have one
	 */
	public LockRequest complete(LockRequest request) {
		LockRequest complete = request;
		if (complete.ttl() == null) {
			complete = complete.withTtl((request.minHold().compareTo(this.ttl) > 0) ? request.minHold() : this.ttl);
		}
		if (complete.waitTime() == null) {
			complete = complete.withWaitTime(this.waitTime);
		}
		return (complete.maxHold() != null || this.maxHold.equals(LockRequest.NO_MAX_HOLD)) ? complete
				: complete.withMaxHold(this.maxHold);
	}

}
