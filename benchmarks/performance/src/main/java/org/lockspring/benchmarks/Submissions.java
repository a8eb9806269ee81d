package org.lockspring.benchmarks;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;

import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The time of a request over HTTP, with and without {@code @RejectDuplicates}. */
final class Submissions implements Workload {

	static final String ID = "submissions";

	static final String GUARDED = "@RejectDuplicates";

	static final String PLAIN = "no annotation";

	static final String LARGE = "100000 lines";

	private static final Duration ROUND = Duration.ofSeconds(2);

	private static final int WARM_UP_ROUNDS = 3;

	private static final int ROUNDS = 5;

	private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private long number;

	@Override
	public String id() {
		return ID;
	}

	@Override
	public String title() {
		return "A JSON request to Spring MVC, with locks in Redis";
	}

	@Override
	public void run(Session session) {
		try (ConfigurableApplicationContext application = OurLocks
			.application(LockingApplication.class, session.redis().port(), Duration.ofSeconds(30))
			.sources(Web.class, Orders.class)
			.web(WebApplicationType.SERVLET)
			.run("--server.address=127.0.0.1", "--server.port=0")) {
			String server = "http://127.0.0.1:" + application.getEnvironment().getProperty("local.server.port");
			for (int lines : List.of(1, 500, 100_000)) {
				String body = lines(lines);
				for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
					double plain = millis(server + "/plain", body);
					double guarded = millis(server + "/guarded", body);
					if (round >= 0) {
						session.results().add(ID, PLAIN, lines + " lines", "ms", plain);
						session.results().add(ID, GUARDED, lines + " lines", "ms", guarded);
					}
				}
				Contestant.require(status(server + "/guarded", body, this.number) == 409, "a duplicate has run");
			}
		}
	}

	private double millis(String uri, String lines) {
		long start = System.nanoTime();
		int requests = 0;
		for (; System.nanoTime() - start < ROUND.toNanos(); requests++) {
			Contestant.require(status(uri, lines, ++this.number) == 200, "a request has failed");
		}
		return (System.nanoTime() - start) / 1e6 / requests;
	}

	private int status(String uri, String lines, long id) {
		HttpRequest request = order(HttpRequest.newBuilder(URI.create(uri)), lines, id);
		return this.client.sendAsync(request, BodyHandlers.discarding()).thenApply(HttpResponse::statusCode).join();
	}

	static String lines(int count) {
		return "{\"product\": \"tea\", \"count\": 2},".repeat(count - 1) + "{\"count\": 1}";
	}

	static HttpRequest order(HttpRequest.Builder request, String lines, long id) {
		return request.headers("Content-Type", "application/json", "Authorization", "Bearer ann")
			.POST(BodyPublishers.ofString("{\"id\": " + id + ", \"lines\": [" + lines + "]}"))
			.build();
	}

	record Line(String product, int count) {
	}

	record Order(long id, List<Line> lines) {
	}

	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class, JacksonAutoConfiguration.class,
			LockHttpAutoConfiguration.class, LockProblemDetailsAutoConfiguration.class })
	static class Web {

	}

	@RestController
	static class Orders {

		@PostMapping("/plain")
		public int plain(@RequestBody Order order) {
			return order.lines().size();
		}

		@PostMapping("/guarded")
		@RejectDuplicates
		public int guarded(@RequestBody Order order) {
			return order.lines().size();
		}

	}

}
