package org.lockspring.testing;

import java.io.EOFException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

@Tag("extended")
@UsesServer("redis")
class FaultProxyTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final RedisServer server = RedisServer.shared();

	private final FaultProxy proxy = FaultProxy.to(this.server);

	private RespConnection client;

	@BeforeEach
	void connect() {
		this.server.flush();
		this.client = newClient();
	}

	private RespConnection newClient() {
		return new RespConnection(this.proxy.host(), this.proxy.port(), TIMEOUT);
	}

	@AfterEach
	void close() {
		this.client.close();
		this.proxy.close();
	}

	@Test
	void passesEverythingWithoutFaults() {
		String large = "x".repeat(1_000_000);
		assertThat(this.client.command("SET", "key", large)).isEqualTo("OK");
		assertThat(this.client.command("GET", "key")).isEqualTo(large);
	}

	@Test
	void sendsOnlyNewConnectionsToAnotherServer() {
		try (RedisServer other = RedisServer.start()) {
			other.command("SET", "count", "7");
			this.proxy.retarget(other.port());
			assertThat(this.client.command("INCR", "count")).isEqualTo(1L);
			this.proxy.cutAll();
			try (RespConnection next = newClient()) {
				assertThat(next.command("INCR", "count")).isEqualTo(8L);
			}
		}
	}

	@Test
	void swallowsExactlyOneReplyOfARequestThatWasExecuted() {
		this.proxy.swallowReplies(1);
		assertThatNoAnswerComes(this.client);
		await().until(() -> this.proxy.swallowed() == 1);
		assertThat(count()).isEqualTo("1");
		try (RespConnection next = newClient()) {
			assertThat(next.command("INCR", "count")).isEqualTo(2L);
		}
		assertThat(this.proxy.swallowed()).isOne();
	}

	@Test
	void connectionWithASwallowedReplyIsCutRatherThanAnswerWithTheWrongReply() {
		this.proxy.swallowReplies(1);
		assertThatNoAnswerComes(this.client);
		await().until(() -> this.proxy.swallowed() == 1);
		assertThatConnectionIsCut(this.client);
		assertThat(count()).isEqualTo("2");
	}

	@Test
	void swallowsRepliesOnlyOfChosenRequests() {
		this.proxy.onlyRequestsWith("incr").swallowReplies(2);
		assertThat(this.client.command("PING")).isEqualTo("PONG");
		assertThatNoAnswerComes(this.client);
		try (RespConnection next = newClient()) {
			assertThat(next.command("PING")).isEqualTo("PONG");
			assertThatNoAnswerComes(next);
		}
		await().until(() -> this.proxy.swallowed() == 2);
		try (RespConnection last = newClient()) {
			assertThat(last.command("INCR", "count")).isEqualTo(3L);
		}
	}

	@Test
	void cutsTheConnectionAfterTheServerHasExecutedTheRequest() {
		this.proxy.onlyRequestsWith("INCR").cutAfterRequest();
		assertThat(this.client.command("PING")).isEqualTo("PONG");
		assertThatConnectionIsCut(this.client);
		assertThat(count()).isEqualTo("1");
		await().untilAsserted(() -> assertThat(this.proxy.cut()).isOne());
		try (RespConnection next = newClient()) {
			assertThat(next.command("INCR", "count")).isEqualTo(2L);
		}
	}

	@Test
	void cutsTheRightReplyAfterARequestThatHadNoneOfItsOwn() throws Exception {
		try (Socket socket = new Socket("127.0.0.1", this.proxy.port())) {
			AtomicInteger parts = new AtomicInteger();
			this.proxy.only((request) -> parts.incrementAndGet() > 2);
			socket.getOutputStream().write("PI".getBytes(StandardCharsets.US_ASCII));
			await().until(() -> parts.get() == 1);
			socket.getOutputStream().write("NG\r\n".getBytes(StandardCharsets.US_ASCII));
			assertThat(socket.getInputStream().readNBytes(7)).asString(StandardCharsets.US_ASCII)
				.isEqualTo("+PONG\r\n");
			this.proxy.cutAfterRequest();
			socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
			assertThat(socket.getInputStream().read()).isEqualTo(-1);
		}
	}

	@Test
	void delaysRepliesButNotRequests() {
		this.proxy.delayReplies(Duration.ofSeconds(1));
		long start = System.nanoTime();
		assertThat(this.client.command("INCR", "count")).isEqualTo(1L);
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
		this.proxy.delayReplies(Duration.ofMinutes(10));
		CompletableFuture<Object> answer = CompletableFuture.supplyAsync(() -> this.client.command("INCR", "count"));
		await().until(() -> "2".equals(count()));
		assertThat(answer).isNotDone();
	}

	@Test
	void holdsRequestsBackUntilReleasedAlsoWhenTheClientHasGone() {
		this.proxy.onlyRequestsWith("INCR").holdRequests();
		assertThat(this.client.command("PING")).isEqualTo("PONG");
		assertThatNoAnswerComes(this.client);
		await().until(() -> this.proxy.held() == 1);
		this.client.close();
		assertThat(count()).isNull();
		this.proxy.releaseRequests();
		await().untilAsserted(() -> assertThat(count()).isEqualTo("1"));
		assertThat(this.proxy.held()).isZero();
	}

	@Test
	void cutDiscardsHeldRequests() {
		this.proxy.holdRequests();
		assertThatNoAnswerComes(this.client);
		await().until(() -> this.proxy.held() == 1);
		this.proxy.cutAll();
		this.proxy.releaseRequests();
		await().until(() -> this.proxy.held() == 0);
		try (RespConnection next = newClient()) {
			assertThat(next.command("INCR", "count")).isEqualTo(1L);
		}
	}

	@Test
	void blackholeKeepsConnectionsOpenAndDeliversWhenHealed() {
		this.client.command("PING");
		this.proxy.blackhole();
		assertThatNoAnswerComes(this.client);
		try (RespConnection during = newClient()) {
			assertThatNoAnswerComes(during);
			assertThat(count()).isNull();
			this.proxy.heal();
			await().untilAsserted(() -> assertThat(count()).isEqualTo("2"));
		}
	}

	@Test
	void blackholeStopsAReplyThatIsOnItsWay() {
		this.proxy.delayReplies(Duration.ofSeconds(1));
		long start = System.nanoTime();
		CompletableFuture<Object> answer = CompletableFuture.supplyAsync(() -> this.client.command("INCR", "count"));
		await().pollInterval(Duration.ofMillis(2)).until(() -> "1".equals(count()));
		this.proxy.blackhole();
		assumeThat(Duration.ofNanos(System.nanoTime() - start)).as("the reply was still on its way")
			.isLessThan(Duration.ofSeconds(1));
		await().during(Duration.ofMillis(1500)).until(() -> !answer.isDone());
		this.proxy.heal();
		assertThat(answer).succeedsWithin(TIMEOUT).isEqualTo(1L);
	}

	@Test
	void cutAllClosesWhatIsOpenAndLetsNewConnectionsIn() {
		this.client.command("PING");
		assertThat(this.proxy.connections()).isOne();
		this.proxy.cutAll();
		assertThatConnectionIsCut(this.client);
		assertThat(this.proxy.connections()).isZero();
		try (RespConnection next = newClient()) {
			assertThat(next.command("PING")).isEqualTo("PONG");
		}
	}

	@Test
	void connectionEndsWithThatOfTheServer() {
		try (RedisServer mortal = RedisServer.start(); FaultProxy inFront = FaultProxy.to(mortal)) {
			try (RespConnection connection = new RespConnection(inFront.host(), inFront.port(),
					Duration.ofSeconds(5))) {
				connection.command("PING");
				mortal.kill();
				assertThatConnectionIsCut(connection);
			}
		}
	}

	private Object count() {
		return this.server.command("GET", "count");
	}

	private static void assertThatNoAnswerComes(RespConnection connection) {
		connection.setTimeout(Duration.ofMillis(300));
		assertThatIncrementFails(connection).hasCauseInstanceOf(SocketTimeoutException.class);
		connection.setTimeout(TIMEOUT);
	}

	private static void assertThatConnectionIsCut(RespConnection connection) {
		assertThatIncrementFails(connection).cause().isInstanceOfAny(EOFException.class, SocketException.class);
	}

	private static AbstractThrowableAssert<?, ?> assertThatIncrementFails(RespConnection connection) {
		return assertThatThrownBy(() -> connection.command("INCR", "count")).isInstanceOf(UncheckedIOException.class);
	}

}
