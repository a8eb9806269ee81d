package org.lockspring.etcd;

import java.time.Duration;
import java.util.List;

import io.etcd.jetcd.Client;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

@Tag("slow")
@UsesServer("etcd")
class EtcdAssumptionsTests {

	@Test
	void memberThatIsDownIsNamed() {
		List<EtcdServer> servers = EtcdServer.startCluster(3);
		try (EtcdProcess process = new EtcdProcess(Duration.ofSeconds(2), servers.get(0).endpoint())) {
			assertThat(process.backend.assumptions(LockMode.CORRECTNESS)).extracting(Assumption::statement).hasSize(5);
			// A member that answers late counts as one that is down
			await().until(() -> members(process).finding() == Finding.HOLDS);
			servers.get(2).close();
			Assumption members = members(process);
			assertThat(members.finding()).isEqualTo(Finding.VIOLATED);
			assertThat(members.evidence()).containsPattern(servers.get(2).port() + "=[,}]");
			servers.get(0).close();
			servers.get(1).close();
			assertThat(members(process).finding()).isEqualTo(Finding.UNCHECKED);
		}
		finally {
			servers.forEach(EtcdServer::close);
		}
	}

	/** The installed etcd allows Status to everybody, so an interceptor denies it. */
	@ParameterizedTest
	@CsvSource({ "PERMISSION_DENIED, etcdserver: permission denied", "INVALID_ARGUMENT, etcdserver: user name is empty",
			"UNAUTHENTICATED, etcdserver: invalid auth token" })
	void deniedStatusIsUnchecked(Status.Code code, String message) {
		Duration timeout = Duration.ofSeconds(10);
		try (Client client = EtcdLockBackend.clientBuilder(timeout)
			.interceptor(new DeniedStatus(code.toStatus().withDescription(message)))
			.endpoints(EtcdServer.shared().endpoint())
			.build()) {
			assertThat(new EtcdAssumptions(client, timeout).check(LockMode.CORRECTNESS)).hasSize(2)
				.allSatisfy((assumption) -> {
					assertThat(assumption.finding()).isEqualTo(Finding.UNCHECKED);
					assertThat(assumption.evidence()).contains("denied", "root");
				});
		}
	}

	private static Assumption members(EtcdProcess process) {
		return process.backend.assumptions(LockMode.EFFICIENCY).get(1);
	}

	@ParameterizedTest
	@CsvSource({ "3.3.27, false", "3.4.37, false", "3.4.38, true", "3.5.22, false", "3.5.23, true", "3.6.4, false",
			"3.6.5, true", "3.7.0-rc.1, true", "4.0.0, true" })
	void versionsWithUnreliableLeasesAreKnown(String version, boolean reliable) {
		assertThat(EtcdAssumptions.isReliable(version)).isEqualTo(reliable);
	}

	private record DeniedStatus(Status denial) implements ClientInterceptor {

		@Override
		public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
			ClientCall<Q, A> call = next.newCall(method, options);
			return !"Status".equals(method.getBareMethodName()) ? call : new SimpleForwardingClientCall<>(call) {

				@Override
				public void start(Listener<A> listener, Metadata headers) {
					super.start(new Listener<>() {

						@Override
						public void onClose(Status status, Metadata trailers) {
							listener.onClose(denial(), trailers);
						}

					}, headers);
				}

			};
		}

	}

}
