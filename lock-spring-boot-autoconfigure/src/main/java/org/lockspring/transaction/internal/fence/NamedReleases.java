package org.lockspring.transaction.internal.fence;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.apache.commons.logging.LogFactory;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.internal.hook.NamedLockListener;
import org.lockspring.transaction.internal.TransactionCallbacks;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Releases named locks after the commit of the caller's transaction. The next holder
 * would otherwise read the old data.
 */
public record NamedReleases() implements LeaseParticipant, NamedLockListener, AopInfrastructureBean {

	@Override
	public void holding(String key, String name) {
		if (TransactionState.current().isOpen()) {
			pending().releases.remove(List.of(key, name));
		}
	}

	@Override
	public boolean defers(String key, String name, Runnable release) {
		boolean open = TransactionState.current().isOpen();
		if (open) {
			pending().releases.put(List.of(key, name), release);
		}
		return open;
	}

	private static Pending pending() {
		TransactionCallbacks callbacks = TransactionState.current().callbacks().orElseThrow();
		return callbacks.state(Pending.class, () -> {
			Pending created = new Pending();
			callbacks.registerFirst(created);
			return created;
		});
	}

	private static final class Pending implements TransactionSynchronization {

		private final Map<List<String>, Runnable> releases = new LinkedHashMap<>();

		@Override
		public void afterCompletion(int status) {
			if (status == STATUS_COMMITTED) {
				this.releases.values().forEach(Pending::release);
			}
		}

		private static void release(Runnable release) {
			try {
				release.run();
			}
			catch (LockUnavailableException ex) {
				LogFactory.getLog(NamedReleases.class)
					.warn("A named lock may stay until its ttl expires: " + ex.getMessage());
			}
		}

	}

}
