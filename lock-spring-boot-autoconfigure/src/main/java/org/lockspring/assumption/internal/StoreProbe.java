package org.lockspring.assumption.internal;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.Timeouts;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Finds out whether the stores grant locks: it acquires and releases a lock that only
 * probes use. A server that answers a ping may still be unable to do that, for example
 * because it is a replica. Like a real lock, the probe has an owner that names the
 * instance, and claims its fencing token.
 *
 * @param backends the stores
 * @param settings the namespace and the ttl of the lock
 * @since 0.1.0
 */
public record StoreProbe(LockBackends backends, LockSettings settings) implements AopInfrastructureBean {

	/** Probes of load balancers often end after a few seconds. */
	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	/**
	 * Ask the store of each mode, and claim the token of a lock in CORRECTNESS.
	 * @param modes the modes whose stores to ask
	 * @param guards the guards of real locks; those that do not
	 * {@linkplain FencingGuard#supportsProbe() support a probe} are skipped
	 * @return the names of the stores, each with the reason if its locks are not granted
	 */
	public Map<String, Optional<Throwable>> probe(Set<LockMode> modes, List<FencingGuard> guards) {
		Map<String, Optional<Throwable>> answers = new LinkedHashMap<>();
		for (LockMode mode : LockMode.values()) {
			LockBackend backend = this.backends.get(mode);
			if (backend != null && modes.contains(mode) && backend.supportsProbe()) {
				answers.put(backend.name(),
						answers.getOrDefault(backend.name(), Optional.empty()).or(() -> probe(backend, mode, guards)));
			}
		}
		return answers;
	}

	/** An entry that a failed probe leaves behind ends after its ttl. */
	private Optional<Throwable> probe(LockBackend backend, LockMode mode, List<FencingGuard> guards) {
		LockAttempt attempt = new LockAttempt(StoredNames.ofProbes(this.settings.namespace()).of("probe"),
				this.settings.newOwner(), mode, this.settings.ttl(), "of the health check");
		try {
			Acquisition answer = await(backend.acquire(attempt).toCompletableFuture());
			if (answer instanceof Acquisition.Granted granted) {
				FencingToken token = granted.entry().fencingToken();
				// Released first: during a slow claim, other probes would find the lock
				// busy and pass
				await(granted.entry().release().toCompletableFuture());
				if (token != null) {
					guards.stream()
						.filter(FencingGuard::supportsProbe)
						.forEach((guard) -> claim(guard, attempt.name(), token));
				}
			}
			// The probe of another process may hold the lock, which is an answer too
			return (answer instanceof Acquisition.Refused refused) ? Optional.of(refused.reason()) : Optional.empty();
		}
		catch (CompletionException ex) {
			return Optional.of((ex.getCause() != null) ? ex.getCause() : ex);
		}
		catch (RuntimeException ex) {
			return Optional.of(ex);
		}
	}

	private static void claim(FencingGuard guard, String resource, FencingToken token) {
		try {
			guard.claim(resource, token);
		}
		catch (StaleFencingTokenException ex) {
			// The guard works: a later probe has overtaken this one
		}
	}

	private static <T> T await(CompletableFuture<T> answer) {
		return Timeouts.limit(answer.copy(), TIMEOUT)
			.exceptionallyCompose((ex) -> CompletableFuture.failedFuture((ex instanceof TimeoutException)
					? new LockUnavailableException("No answer within " + TIMEOUT, ex, true) : ex))
			.join();
	}

}
