package org.lockspring.sample.lab;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.lockspring.sample.LedgerApplication;
import org.lockspring.sample.embedded.FreePort;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The laboratory cleans up its processes. {@link LaboratoryPageTests} checks its results.
 */
@DisabledOnOs(OS.WINDOWS)
@Tag("slow")
class LaboratoryTests {

	private static final Duration PATIENCE = Duration.ofMinutes(2);

	@Test
	void nothingIsLeftOfAKilledApplication() throws Exception {
		int port = FreePort.find();
		List<String> arguments = List.of("--server.port=" + port, "--ledger.embedded-redis-port=" + FreePort.find(),
				"--ledger.interest-cron=-",
				"--spring.datasource.url=jdbc:h2:file:./target/laboratory/killed;AUTO_SERVER=TRUE");
		URI runs = URI.create("http://localhost:" + port + "/lab/runs");
		HttpClient client = HttpClient.newHttpClient();
		List<ProcessHandle> others = ProcessHandle.current().descendants().toList();
		List<ProcessHandle> processes;
		try (ChildJvm application = new ChildJvm(LedgerApplication.class, arguments, Map.of(), System.out::println,
				() -> {
				})) {
			HttpRequest start = HttpRequest.newBuilder(runs)
				.header("Content-Type", "application/json")
				.POST(BodyPublishers.ofString("{\"experiment\":\"pause-correctness\"}"))
				.build();
			String run = await().atMost(PATIENCE)
				.ignoreExceptionsInstanceOf(IOException.class)
				.until(() -> client.send(start, BodyHandlers.ofString()).body(), (answer) -> answer.contains("id"));
			URI events = URI.create(runs + "/" + JsonMapper.shared().readTree(run).get("id") + "/events");
			assertThat(client.send(HttpRequest.newBuilder(events).build(), BodyHandlers.ofLines())
				.body()
				.filter((line) -> line.contains("\"paused\"") || line.contains("\"verdict\""))
				.findFirst()).get().asString().contains("\"paused\"");
			processes = ProcessHandle.current().descendants().filter((process) -> !others.contains(process)).toList();
		}
		assertThat(processes).as("application, Redis, two instances, and the shell that resumes one")
			.hasSizeGreaterThanOrEqualTo(5);
		await().atMost(PATIENCE).until(() -> processes.stream().noneMatch(LaboratoryTests::isRunning));
	}

	/** A process that has ended, but whose parent has not noticed it, has no command. */
	private static boolean isRunning(ProcessHandle process) {
		return process.isAlive() && process.info().command().isPresent();
	}

}
