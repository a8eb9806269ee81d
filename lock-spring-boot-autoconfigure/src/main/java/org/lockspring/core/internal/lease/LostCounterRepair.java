package org.lockspring.core.internal.lease;

import java.util.Set;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockMode;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.fencing.FencingTokenRegressionException;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Raises the counter of a store that has lost it above the newest token that a guard has
 * seen. The lock is then acquired again, with a token that the guard accepts.
 * <p>
 * This is always safe: tokens may have gaps, and the new token belongs to a new
 * acquisition, before any code of the application has run.
 *
 * @param backends the store that issues the tokens
 * @since 0.1.0
 */
public record LostCounterRepair(LockBackends backends) implements LeaseHooks, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LostCounterRepair.class);

	/** The built-in stores whose tokens are numbers that only the server assigns. */
	private static final Set<String> UNRAISABLE = Set.of("etcd", "zookeeper");

	/** Return the fix for a lost counter that applies to the store and the settings. */
	static String remedy(LockEngine engine) {
		String store = engine.coordinator().backends().require(LockMode.CORRECTNESS).name();
		String reset = "all instances, and delete the tokens of '%s' from lock_fence, or wherever your guard keeps them"
			.formatted(store);
		if (UNRAISABLE.contains(store)) {
			return "Stop " + reset;
		}
		return engine.participants(LostCounterRepair.class).findAny().isPresent()
				? "The library tries to raise it. If this error recurs, stop " + reset
				: "Set lock.fencing.heal=true, which raises it";
	}

	@Override
	public boolean recovers(Throwable refusal) {
		if (!(refusal instanceof FencingTokenRegressionException regression)
				|| regression.getPresented().isNewerThan(regression.getNewest())) {
			return false;
		}
		LockBackend store = this.backends.require(LockMode.CORRECTNESS);
		try {
			LockCoordinator.join(store.raiseToken(regression.getResource(), regression.getNewest().value()));
		}
		catch (RuntimeException ex) {
			regression.addSuppressed(ex);
			return false;
		}
		logger.warn(("The store '%s' had lost the fencing counter of '%s'. It was "
				+ "raised above %s, the newest token in use")
			.formatted(store.name(), regression.getResource(), regression.getNewest()));
		return true;
	}

}
