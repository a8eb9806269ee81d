package org.lockspring.etcd;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseGrantResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.OptionsUtil;
import io.etcd.jetcd.options.PutOption;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.StoredLock;
import org.lockspring.internal.Timeouts;

import org.springframework.core.NestedExceptionUtils;

/**
 * The requests that a lock needs. A request that writes compares a revision, so that it
 * changes nothing if it arrives late or twice.
 */
final class EtcdRequests {

	private static final Pattern REFUSED = Pattern.compile("permission denied|authentication failed|"
			+ "authentication is not enabled|user name is empty|user name not found");

	private static final String FULL = "Each lock adds to etcd's history. Run 'etcdctl compact' with the current revision, "
			+ "'etcdctl defrag --cluster' and 'etcdctl alarm disarm', and start etcd with --auto-compaction-retention=1h";

	/** An answer of 4 MB is too large for the client. */
	private static final int MAX_ANSWER = 2000;

	private final Client client;

	private final Duration timeout;

	private final String endpoints;

	private final EtcdReconnect reconnect;

	EtcdRequests(Client client, Duration timeout, String endpoints) {
		this.client = client;
		this.timeout = timeout;
		this.endpoints = endpoints;
		this.reconnect = new EtcdReconnect(client);
	}

	/**
	 * Send requests for a lock and wait for the answers.
	 * @param action what the requests do with the lock, for the message of a failure
	 */
	<T> CompletionStage<T> carryOut(LockAttempt attempt, String action, Supplier<T> requests) {
		try {
			return CompletableFuture.completedFuture(requests.get());
		}
		catch (RuntimeException ex) {
			return CompletableFuture.failedFuture((ex instanceof LockUnavailableException) ? ex
					: failure(ex, "Lock %s could not be %s".formatted(attempt.description(), action)));
		}
	}

	private LockUnavailableException failure(RuntimeException ex, String problem) {
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(ex);
		String reason = (cause instanceof TimeoutException) ? "no response in time (lock.etcd.timeout)"
				: String.valueOf(cause.getMessage());
		boolean refused = isRefusal(ex);
		return new LockUnavailableException(
				"%s: the request to etcd at %s failed: %s. %s".formatted(problem, this.endpoints, reason, refused
						? "Set lock.etcd.user and lock.etcd.password to a user with readwrite permission on the "
								+ "prefix that is lock.namespace, or remove them if etcd has no users"
						: reason.contains("database space exceeded") ? FULL : "Check lock.etcd.* and the servers"),
				ex, !refused);
	}

	/** Return whether etcd has refused the user, or the request of that user. */
	static boolean isRefusal(Throwable failure) {
		return REFUSED.matcher(String.valueOf(NestedExceptionUtils.getMostSpecificCause(failure).getMessage())).find();
	}

	/** Return a ttl as etcd grants it: in whole seconds, rounded up. */
	static Duration rounded(Duration ttl) {
		return Duration.ofSeconds(ttl.plusSeconds(1).minusNanos(1).toSeconds());
	}

	LeaseGrantResponse grant(Duration ttl) {
		return await(this.client.getLeaseClient().grant(rounded(ttl).toSeconds()));
	}

	/**
	 * Start the ttl of a lease again.
	 * @return whether there is such a lease
	 */
	boolean keepAlive(long leaseId) {
		return await(this.client.getLeaseClient().keepAliveOnce(leaseId).handle((answer, ex) -> exists(ex)));
	}

	/**
	 * End a lease, without waiting for the answer. This also deletes the key of the
	 * lease. If the request to put that key arrives later, etcd refuses it.
	 * @return a stage that completes with {@code true} when there is no such lease
	 */
	CompletionStage<Boolean> revoke(long leaseId) {
		return Timeouts.limit(this.client.getLeaseClient().revoke(leaseId), this.timeout)
			.handle((answer, ex) -> exists(ex))
			.thenApply((existed) -> true);
	}

	/** Return whether the lease of a request existed. */
	private static boolean exists(@Nullable Throwable failure) {
		if (failure == null) {
			return true;
		}
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
		if (EtcdExceptionFactory.toEtcdException(cause).getErrorCode() == ErrorCode.NOT_FOUND) {
			return false;
		}
		throw new CompletionException(failure);
	}

	@Nullable KeyValue get(String name) {
		return first(await(this.client.getKVClient().get(bytes(name))));
	}

	/** Read a lock, and the time at which its lease ends. */
	@Nullable StoredLock find(String name) {
		try {
			KeyValue entry = get(name);
			if (entry == null) {
				return null;
			}
			long seconds = await(this.client.getLeaseClient().timeToLive(entry.getLease(), LeaseOption.DEFAULT))
				.getTTL();
			return stored(entry, (seconds > 0) ? Duration.ofSeconds(seconds) : null);
		}
		catch (RuntimeException ex) {
			throw failure(ex, "The lock holders cannot be read");
		}
	}

	static StoredLock stored(KeyValue entry, @Nullable Duration remaining) {
		return new StoredLock(text(entry.getKey()), text(entry.getValue()), entry.getCreateRevision(), remaining);
	}

	/**
	 * Read the keys that begin with a prefix, in parts that fit into one answer.
	 */
	List<KeyValue> getAll(String prefix, int limit) {
		List<KeyValue> entries = new ArrayList<>();
		ByteSequence next = bytes(prefix);
		ByteSequence end = OptionsUtil.prefixEndOf(next);
		GetResponse answer;
		try {
			do {
				int size = Math.min(MAX_ANSWER, limit - entries.size());
				answer = await(this.client.getKVClient()
					.get(next, GetOption.builder().withRange(end).withLimit(size).build()));
				entries.addAll(answer.getKvs());
				next = entries.isEmpty() ? next : entries.get(entries.size() - 1).getKey().concat(bytes("\0"));
			}
			while (answer.isMore() && entries.size() < limit);
			return entries;
		}
		catch (RuntimeException ex) {
			throw failure(ex, "The lock holders cannot be read");
		}
	}

	/**
	 * Put the key of a lock if it is absent.
	 * @return an answer that contains the {@linkplain #entry(TxnResponse) entry}, whoever
	 * has put it
	 */
	TxnResponse putIfAbsent(LockAttempt attempt, long leaseId) {
		ByteSequence key = bytes(attempt.name());
		return change(key, CmpTarget.createRevision(0), put(key, bytes(attempt.owner()), leaseId),
				Op.get(key, GetOption.DEFAULT));
	}

	/**
	 * Attach an entry to another lease if nobody has changed the entry. It keeps its
	 * create revision.
	 */
	TxnResponse attach(KeyValue entry, long leaseId) {
		return change(entry.getKey(), CmpTarget.modRevision(entry.getModRevision()),
				put(entry.getKey(), entry.getValue(), leaseId));
	}

	TxnResponse delete(String name, long createRevision) {
		ByteSequence key = bytes(name);
		return change(key, CmpTarget.createRevision(createRevision), Op.delete(key, DeleteOption.DEFAULT));
	}

	private TxnResponse change(ByteSequence key, CmpTarget<?> expected, Op... changes) {
		return await(this.client.getKVClient()
			.txn()
			.If(new Cmp(key, Cmp.Op.EQUAL, expected))
			.Then(changes)
			.Else(Op.get(key, GetOption.DEFAULT))
			.commit());
	}

	/** Return the entry that a transaction has read. */
	static @Nullable KeyValue entry(TxnResponse answer) {
		return first(answer.getGetResponses().get(0));
	}

	private static @Nullable KeyValue first(GetResponse answer) {
		return answer.getKvs().stream().findFirst().orElse(null);
	}

	private static Op put(ByteSequence key, ByteSequence value, long leaseId) {
		return Op.put(key, value, PutOption.builder().withLeaseId(leaseId).build());
	}

	static String text(ByteSequence bytes) {
		return bytes.toString(StandardCharsets.UTF_8);
	}

	static ByteSequence bytes(String text) {
		return ByteSequence.from(text, StandardCharsets.UTF_8);
	}

	private <T> T await(CompletableFuture<T> answer) {
		try {
			return Timeouts.join(answer, this.timeout);
		}
		catch (CompletionException ex) {
			this.reconnect.requestFailed();
			throw ex;
		}
	}

}
