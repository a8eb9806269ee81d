package org.lockspring.sample;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.sample.embedded.FreePort;
import org.lockspring.sample.lab.ChildJvm;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The sample as a new user starts it: in its own JVM, with its own Redis and H2 file.
 */
@Tag("slow")
class FreshSampleTests {

	private static final Duration PATIENCE = Duration.ofMinutes(2);

	/** Both a transfer and the order for an experiment. */
	private static final String BODY = """
			{"from":"alice","to":"bob","amount":1,"experiment":"lost-reply"}""";

	private static final int PORT = FreePort.find();

	private static final int REDIS_PORT = FreePort.find();

	private static final HttpClient client = HttpClient.newHttpClient();

	private static List<ProcessHandle> others;

	private static ChildJvm sample;

	@BeforeAll
	static void start() throws IOException {
		others = ProcessHandle.current().descendants().toList();
		List<String> arguments = List.of("--server.port=" + PORT, "--ledger.embedded-redis-port=" + REDIS_PORT,
				"--spring.datasource.url=jdbc:h2:file:./target/fresh/%s;AUTO_SERVER=TRUE".formatted(UUID.randomUUID()));
		sample = new ChildJvm(LedgerApplication.class, arguments, Map.of(), System.out::println, () -> {
		});
		// The health is UP until the first check of the assumptions has ended
		await().atMost(PATIENCE)
			.ignoreExceptionsInstanceOf(IOException.class)
			.until(() -> !get("/actuator/locks/assumptions").path("assumptions").isEmpty());
	}

	@AfterAll
	static void stop() {
		sample.close();
	}

	@Test
	void isHealthyBecauseItsRedisIsDurable() throws Exception {
		assertThat(get("/actuator/locks/assumptions").get("assumptions").values())
			.extracting((each) -> each.get("finding").asString() + " " + each.get("statement").asString())
			.contains("HOLDS The fence counters survive a crash of Redis")
			.noneMatch((finding) -> finding.startsWith("VIOLATED"));
		assertThat(get("/actuator/health/lock").get("status").asString()).isEqualTo("UP");
	}

	@Test
	@EnabledOnOs(value = OS.LINUX, disabledReason = "reads /proc")
	void listensOnlyOnLoopbackAlsoDuringAnExperiment() throws Exception {
		HttpResponse<String> started = send(
				request("/lab/runs").header("Content-Type", "application/json").POST(BodyPublishers.ofString(BODY)));
		String run = "/lab/runs/" + JsonMapper.shared().readTree(started.body()).get("id");
		try (Stream<String> events = client.send(request(run + "/events").build(), BodyHandlers.ofLines()).body()) {
			assertThat(events.filter((line) -> line.contains("\"acquired\"")).findFirst()).isPresent();
			List<InetSocketAddress> sockets = ListeningSockets
				.of(ProcessHandle.current().descendants().filter((process) -> !others.contains(process)).toList());
			assertThat(sockets).allMatch((socket) -> socket.getAddress().isLoopbackAddress(), "loopback");
			assertThat(sockets).as("HTTP, H2, Redis, and the Redis and the proxy of the experiment")
				.hasSizeGreaterThanOrEqualTo(5)
				.extracting(InetSocketAddress::getPort)
				.contains(PORT, REDIS_PORT);
		}
		finally {
			send(request(run).DELETE());
		}
	}

	/** A browser sends only these requests to another site without a CORS preflight. */
	@ParameterizedTest
	@ValueSource(strings = { "/lab/runs", "/transfers", "/transfers?pause=1s", "/remote-transfers", "/lab/comments",
			"/lab/draft/open", "/lab/draft/save", "/lab/draft/extend", "/lab/draft/expire", "/lab/draft/close" })
	void formOfAnotherSiteIsRefused(String path) throws Exception {
		HttpRequest.Builder post = request(path).header("Origin", "https://other.example")
			.POST(BodyPublishers.ofString(BODY));
		assertThat(send(post).statusCode()).isEqualTo(415);
		for (String type : List.of("text/plain", "application/x-www-form-urlencoded",
				"multipart/form-data; boundary=x")) {
			assertThat(send(post.setHeader("Content-Type", type)).statusCode()).as(type).isEqualTo(415);
		}
	}

	@Test
	void formCannotReleaseALock() throws Exception {
		assertThat(send(request("/actuator/locks/account:alice?owner=any")
			.header("Content-Type", "application/x-www-form-urlencoded")
			.POST(BodyPublishers.ofString("_method=DELETE"))).statusCode()).isEqualTo(405);
	}

	@ParameterizedTest
	@ValueSource(strings = { "POST /lab/runs", "POST /transfers", "POST /lab/comments", "POST /lab/draft/save",
			"DELETE /actuator/locks/account:alice" })
	void preflightOfAnotherSiteIsRefused(String action) throws Exception {
		String[] parts = action.split(" ", 2);
		HttpResponse<String> response = send(request(parts[1]).header("Origin", "https://other.example")
			.header("Access-Control-Request-Method", parts[0])
			.method("OPTIONS", BodyPublishers.noBody()));
		assertThat(response.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "/", "/lab/experiments", "/lab/draft", "/actuator/locks" })
	void answersOnlyToLocalHostNames(String path) throws IOException {
		for (String host : List.of("localhost", "LOCALHOST", "127.0.0.1", "[::1]")) {
			assertThat(getWithHostHeader(path, host)).as(host).startsWith("HTTP/1.1 200");
		}
		for (String host : List.of("other.example", "localhost.other.example")) {
			assertThat(getWithHostHeader(path, host)).as(host).startsWith("HTTP/1.1 403").contains("ledger.hosts");
		}
	}

	/** The JDK's client does not let its caller set this header. */
	private static String getWithHostHeader(String path, String host) throws IOException {
		try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), PORT)) {
			String request = "GET " + path + " HTTP/1.0\r\nHost: " + host + ":" + PORT + "\r\n\r\n";
			socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
			return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		}
	}

	private static JsonNode get(String path) throws IOException, InterruptedException {
		return JsonMapper.shared().readTree(send(request(path)).body());
	}

	private static HttpRequest.Builder request(String path) {
		return HttpRequest.newBuilder(URI.create("http://localhost:" + PORT + path));
	}

	private static HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
		return client.send(request.build(), BodyHandlers.ofString());
	}

}
