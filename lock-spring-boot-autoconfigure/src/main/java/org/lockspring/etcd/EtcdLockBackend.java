package org.lockspring.etcd;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseGrantResponse;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;

/**
 * Locks on etcd. Each lock is one key, which a transaction puts if it is absent, attached
 * to a lease of its own. The fencing token is the create revision of the key: by
 * consensus, it rises with every acquisition. The ttl of a lease in etcd is a number of
 * whole seconds. The server rounds a shorter one up, so a crashed holder blocks others
 * for longer than the ttl.
 *
 * @since 0.1.0
 */
public final class EtcdLockBackend implements LockBackend, AutoCloseable, BeanFactoryAware, AopInfrastructureBean {

	private final Client client;

	private final EtcdRequests requests;

	private final EtcdAssumptions members;

	/** The leases of attempts that may have to be withdrawn. */
	private final Map<LockAttempt, Long> leaseIds = Collections.synchronizedMap(new WeakHashMap<>());

	/** The names of the locks that callers of this process wait for. */
	private final Set<String> awaited = ConcurrentHashMap.newKeySet();

	private final Reporter reporter = new Reporter();

	private final AtomicLong newestRevision = new AtomicLong();

	/** Describes how the revision of the store has fallen; empty if it has not. */
	private volatile String setback = "";

	/**
	 * Create a backend.
	 * @param client a client that was built with {@link #clientBuilder}; the backend does
	 * not close it
	 * @param timeout how long to wait for an answer
	 * @param endpoints the addresses of the servers, for messages
	 */
	public EtcdLockBackend(Client client, Duration timeout, String endpoints) {
		this.client = client;
		this.requests = new EtcdRequests(client, timeout, endpoints);
		this.members = new EtcdAssumptions(client, timeout);
	}

	/**
	 * Return a builder of clients that suit locks. A request fails immediately if there
	 * is no connection. A connection on which no answers arrive is closed after ten
	 * seconds and the time-out. The client does not ping idle connections, because etcd
	 * would close them.
	 * @param timeout how long to wait for a connection and for the answer to a ping
	 * @return a builder without endpoints
	 */
	public static ClientBuilder clientBuilder(Duration timeout) {
		return Client.builder()
			.waitForReady(false)
			.connectTimeout(timeout)
			.keepaliveTime(Duration.ofSeconds(10))
			.keepaliveTimeout(timeout)
			.keepaliveWithoutCalls(false)
			.retryDelay(50)
			.retryMaxDelay(500);
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.reporter.join(beanFactory);
	}

	@Override
	public String name() {
		return "etcd";
	}

	@Override
	public boolean supports(LockMode mode) {
		return true;
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		return this.requests.carryOut(attempt, "acquired", () -> {
			KeyValue known = holderOf(attempt);
			if (known != null) {
				return busy(known);
			}
			long newest = this.newestRevision.get();
			LeaseGrantResponse lease = this.requests.grant(attempt.ttl());
			this.leaseIds.put(attempt, lease.getID());
			warnIfRounded(attempt.description(), attempt.ttl(), Duration.ofSeconds(lease.getTTL()));
			TxnResponse answer = this.requests.putIfAbsent(attempt, lease.getID());
			KeyValue found = Objects.requireNonNull(EtcdRequests.entry(answer));
			EtcdEntry entry = new EtcdEntry(this.requests, attempt, found);
			if (answer.isSucceeded()) {
				requireNewer(answer.getHeader().getRevision(), newest, attempt);
				return new Acquisition.Granted(entry);
			}
			this.requests.revoke(lease.getID());
			// The same owner may have repeated its request
			boolean ours = isOwner(attempt, found)
					&& entry.renew(attempt.ttl()).toCompletableFuture().join() == Ownership.HELD;
			return ours ? new Acquisition.Granted(entry) : busy(found);
		});
	}

	/**
	 * Waiting callers ask often, and a read costs less than a lease that is not needed.
	 */
	private @Nullable KeyValue holderOf(LockAttempt attempt) {
		KeyValue found = this.awaited.contains(attempt.name()) ? this.requests.get(attempt.name()) : null;
		return (found != null && !isOwner(attempt, found)) ? found : null;
	}

	private static Acquisition busy(KeyValue entry) {
		return new Acquisition.Busy(null, EtcdRequests.text(entry.getValue()));
	}

	private static boolean isOwner(LockAttempt attempt, KeyValue entry) {
		return entry.getValue().equals(EtcdRequests.bytes(attempt.owner()));
	}

	/**
	 * Refuse a token that was issued before. A store that was restored or replaced counts
	 * its revisions again.
	 */
	private void requireNewer(long revision, long newest, LockAttempt attempt) {
		this.newestRevision.accumulateAndGet(revision, Math::max);
		if (revision < newest && attempt.mode() == LockMode.CORRECTNESS) {
			this.setback = "revision " + revision + " came after " + newest;
			throw new LockUnavailableException(
					("Lock %s was not acquired: etcd has gone back in time (%s), so its tokens repeat. Was it restored "
							+ "from a backup, or recreated? Restore it with a revision above all tokens, and "
							+ "restart this application")
						.formatted(attempt.description(), this.setback),
					null, false);
		}
	}

	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		Long leaseId = this.leaseIds.get(attempt);
		return (leaseId != null) ? this.requests.revoke(leaseId) : CompletableFuture.completedFuture(true);
	}

	/**
	 * Warn of a ttl that is not a number of whole seconds. A server may round it up
	 * further: only an acquisition shows that.
	 */
	@Override
	public void validate(LockRequest request) {
		Duration ttl = request.ttl();
		if (ttl != null) {
			warnIfRounded(request.description(), ttl, EtcdRequests.rounded(ttl));
		}
	}

	private void warnIfRounded(String lock, Duration ttl, Duration granted) {
		if (granted.compareTo(ttl) > 0) {
			this.reporter.report(new Report(Risk.LONGER_TTL, false, "etcd",
					"it rounds a ttl of %s up to %s, so a crashed holder can block others for that long".formatted(ttl,
							granted),
					"Use a ttl of whole seconds, and at least " + granted.toSeconds() + "s")
				.on("This applies to lock " + lock));
		}
	}

	@Override
	public Subscription onRelease(String name, Runnable listener) {
		EtcdWatch watch = new EtcdWatch(this.client, EtcdRequests.bytes(name), listener);
		this.awaited.add(name);
		watch.open();
		return () -> {
			this.awaited.remove(name);
			watch.close();
		};
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * The remaining times are missing: etcd would need a request for each lease.
	 */
	@Override
	public List<StoredLock> findAll(String prefix, int limit) {
		return this.requests.getAll(prefix, limit).stream().map((entry) -> EtcdRequests.stored(entry, null)).toList();
	}

	@Override
	public @Nullable StoredLock find(String name) {
		return this.requests.find(name);
	}

	@Override
	public CompletionStage<Boolean> delete(StoredLock lock) {
		return this.requests.carryOut(lock.toAttempt(), "released", () -> {
			KeyValue found = this.requests.get(lock.name());
			return found != null && isOwner(lock.toAttempt(), found)
					&& this.requests.delete(lock.name(), found.getCreateRevision()).isSucceeded();
		});
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		List<Assumption> assumptions = new ArrayList<>();
		assumptions.add(Assumption.ofApplication(mode));
		if (mode == LockMode.CORRECTNESS) {
			assumptions.add(Assumption
				.unchecked("etcd-revision",
						"The revision of etcd never falls: nobody restores it from a backup or creates it anew")
				.withRisk("tokens repeat, and a stalled holder overwrites newer data",
						"etcdutl snapshot restore snapshot.db --bump-revision 1000000000 --mark-compacted")
				.withEvidence(this.setback.isEmpty() ? null : Boolean.FALSE, this.setback));
		}
		assumptions.addAll(this.members.check(mode));
		assumptions.add(Assumption
			.unchecked("etcd-durability", "A majority of the etcd members keeps on disk what it has acknowledged")
			.withEarlyEnd(mode, "Start etcd without --unsafe-no-fsync"));
		return assumptions;
	}

	/**
	 * Do nothing: this backend owns no threads, and the client belongs to its creator.
	 */
	@Override
	public void close() {
	}

}
