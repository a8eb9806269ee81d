package org.lockspring.web;

import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

import org.lockspring.assumption.LockAssumptions;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LockMistakes;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Two instances of a web application that share a store, and one without any lock. The
 * header {@code Login} names the principal.
 */
final class SubmissionServers implements AutoCloseable {

	static final int UNGUARDED = 2;

	final MemoryLockBackend store = new MemoryLockBackend();

	private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	SubmissionServers(WebApplicationType type, Class<?> application, String... properties) {
		for (Class<?> locks : List.of(DuplicatesContract.Locks.class, DuplicatesContract.Locks.class, NoLocks.class)) {
			this.instances.add(new SpringApplicationBuilder(application, locks, Proxies.class).web(type)
				.initializers((context) -> context.getBeanFactory().registerSingleton("store", this.store))
				.properties("spring.main.banner-mode=off", "server.address=127.0.0.1", "server.port=0",
						"server.shutdown=immediate", "lock.on-mistake=fail", "spring.codec.max-in-memory-size=20MB",
						"spring.http.codecs.max-in-memory-size=20MB")
				.properties(properties)
				.run());
		}
	}

	HttpResponse<String> send(int instance, Click click) {
		byte[] body = click.body.getBytes(StandardCharsets.UTF_8);
		String port = this.instances.get(instance).getEnvironment().getProperty("local.server.port");
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + click.path))
			.timeout(Duration.ofMinutes(2))
			.POST(click.chunked ? BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body))
					: BodyPublishers.ofByteArray(body));
		click.headers.forEach(request::header);
		return this.client.sendAsync(request.build(), BodyHandlers.ofString()).exceptionally((ex) -> {
			throw new AssertionError("No response from instance %d to %s".formatted(instance, click), ex);
		}).join();
	}

	/** Send requests to the two instances in turn. */
	List<Integer> statuses(Click... clicks) {
		return IntStream.range(0, clicks.length).mapToObj((i) -> send(i % 2, clicks[i]).statusCode()).toList();
	}

	List<String> reports(String method) {
		return LockMistakes.of(this.instances.get(0))
			.listWithSuspected()
			.stream()
			.map(LockAssumptions.Result::statement)
			.filter((statement) -> statement.contains(method))
			.toList();
	}

	@Override
	public void close() {
		this.instances.forEach(ConfigurableApplicationContext::close);
	}

	static final class Click {

		final Map<String, String> headers = new TreeMap<>();

		String path;

		String body = "";

		boolean chunked;

		Click(String path) {
			this.path = path;
		}

		Click header(String name, String value) {
			this.headers.merge(name, value, (one, other) -> name.equals("Cookie") ? one + "; " + other : other);
			return this;
		}

		Click query(String pair) {
			this.path += (this.path.contains("?") ? "&" : "?") + pair;
			return this;
		}

		Click body(String type, String body) {
			this.body = body;
			return header("Content-Type", type);
		}

		Click json(String body) {
			return body("application/json", body);
		}

		@Override
		public String toString() {
			return "%s %s %.200s%s".formatted(this.path, this.headers, this.body, this.chunked ? " in chunks" : "");
		}

	}

	@ImportAutoConfiguration(AopAutoConfiguration.class)
	static class Proxies {

	}

	@ImportAutoConfiguration(JacksonAutoConfiguration.class)
	static class NoLocks {

	}

}
