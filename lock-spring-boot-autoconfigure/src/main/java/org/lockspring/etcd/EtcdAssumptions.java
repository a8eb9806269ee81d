package org.lockspring.etcd;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.backend.Assumption;
import org.lockspring.internal.Timeouts;

import org.springframework.core.NestedExceptionUtils;

/**
 * Checks the members of an etcd cluster.
 */
final class EtcdAssumptions {

	/**
	 * The first patch of each minor version that does not confirm the renewal of a lease
	 * that it has just revoked (<a href="https://github.com/etcd-io/etcd/pull/20590">etcd
	 * 20590</a>).
	 */
	private static final Map<Integer, Integer> FIXED_LEASES = Map.of(4, 38, 5, 23, 6, 5);

	/** In place of the version of a member that refuses to report it. */
	private static final String DENIED = "Status is denied (some versions allow it only to root)";

	private final Client client;

	private final Duration timeout;

	EtcdAssumptions(Client client, Duration timeout) {
		this.client = client;
		this.timeout = timeout;
	}

	/**
	 * Return the assumptions about the members: whether all of them answer, and whether
	 * their leases are reliable.
	 */
	List<Assumption> check(LockMode mode) {
		Assumption answers = Assumption.unchecked("etcd-members", "All members of etcd answer")
			.withRisk("no lock is granted without a majority", "etcdctl endpoint health --cluster");
		Assumption leases = Assumption.unchecked("etcd-leases", "etcd renews no lease that has ended")
			.withEarlyEnd(mode, "Upgrade etcd to 3.4.38, 3.5.23, 3.6.5 or newer");
		Map<String, String> versions;
		try {
			versions = versions();
		}
		catch (RuntimeException ex) {
			String reason = String.valueOf(NestedExceptionUtils.getMostSpecificCause(ex).getMessage());
			return List.of(answers.withEvidence(null, reason), leases.withEvidence(null, reason));
		}
		Collection<String> responses = versions.values();
		List<String> known = responses.stream()
			.filter((response) -> !response.isEmpty() && !response.equals(DENIED))
			.toList();
		boolean denied = responses.contains(DENIED);
		return List.of(answers.withEvidence(holds(responses.contains(""), denied), versions.toString()),
				leases.withEvidence(
						holds(!known.stream().allMatch(EtcdAssumptions::isReliable), denied || known.isEmpty()),
						versions.toString()));
	}

	private static @Nullable Boolean holds(boolean violated, boolean incomplete) {
		if (violated) {
			return false;
		}
		return incomplete ? null : Boolean.TRUE;
	}

	/** Ask all members for their versions; empty if one does not answer. */
	private Map<String, String> versions() {
		List<Member> members = Timeouts.join(this.client.getClusterClient().listMember(), this.timeout).getMembers();
		Map<String, CompletableFuture<String>> answers = new TreeMap<>();
		for (Member member : members) {
			String address = member.getClientURIs().isEmpty() ? member.getName()
					: member.getClientURIs().get(0).toString();
			answers.put(address, Timeouts
				.orElse(this.client.getMaintenanceClient().statusMember(address).thenApply(StatusResponse::getVersion),
						"", this.timeout)
				.exceptionally((ex) -> isDenial(ex) ? DENIED : ""));
		}
		Map<String, String> versions = new TreeMap<>();
		answers.forEach((address, answer) -> versions.put(address, answer.join()));
		return versions;
	}

	/** An expired login is no sign of a member that is down either. */
	private static boolean isDenial(Throwable failure) {
		return EtcdRequests.isRefusal(failure)
				|| Status.fromThrowable(failure).getCode() == Status.Code.UNAUTHENTICATED;
	}

	static boolean isReliable(String version) {
		String[] parts = version.split("[.-]", 4);
		int minor = Integer.parseInt(parts[1]);
		return Integer.parseInt(parts[0]) > 3 || minor > 6
				|| Integer.parseInt(parts[2]) >= FIXED_LEASES.getOrDefault(minor, Integer.MAX_VALUE);
	}

}
