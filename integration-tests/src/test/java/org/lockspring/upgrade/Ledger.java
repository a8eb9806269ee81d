package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.lockspring.LockMode;
import org.lockspring.testing.TestJvm;

import org.springframework.http.HttpRequest;
import org.springframework.http.MediaType;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.util.function.ThrowingSupplier;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance of {@link LedgerProgram} in a JVM of its own, compiled against the release.
 * A cold start costs several times as much as a test, so the next instance of the same
 * library gets that JVM. A test class ends with {@link #endJvms()}.
 */
final class Ledger implements AutoCloseable {

	private static final Pattern PORT = Pattern.compile("PORT (\\d+) READY");

	private static final List<Class<?>> CONTROLLERS = List.of(OnceJobs.class, NamedEditors.class, SharedReaders.class,
			Submissions.class, StalledDeposits.class, Cleanups.class, CronJobs.class);

	private static final Supplier<Path> classes = SingletonSupplier.of(ThrowingSupplier.of(Ledger::compile));

	private static final Map<Path, TestJvm> idleJvms = new HashMap<>();

	private final Path library;

	private final TestJvm jvm;

	/** How much earlier instances have printed in that JVM. */
	private final int printed;

	private final Supplier<RestClient> client = SingletonSupplier.of(this::connect);

	/** Start an instance. Its first request waits until it is ready. */
	Ledger(Path library, List<String> properties) {
		List<String> all = new ArrayList<>(properties);
		all.addAll(List.of("server.address=127.0.0.1", "server.port=0", "lock.ttl=1h",
				"management.health.redis.enabled=false"));
		// Tests leave locks held
		all.addAll(List.of("server.shutdown=immediate", "spring.lifecycle.timeout-per-shutdown-phase=1s"));
		// Its periods count from 1970 in both libraries, which is what they must agree on
		all.add("lock.intended.once-with-duration=OnceJobs#duration");
		all.add("spring.main.sources=" + CONTROLLERS.stream().map(Class::getName).collect(Collectors.joining(",")));
		this.library = library;
		this.jvm = Objects.requireNonNullElseGet(idleJvms.remove(library), () -> startJvm(library));
		this.printed = this.jvm.output().length();
		this.jvm.send(all.stream().map("--"::concat).collect(Collectors.joining("\t")));
	}

	private static TestJvm startJvm(Path library) {
		return TestJvm.startUnverified(Release.classPath(classes.get(), library), LedgerProgram.class, List.of());
	}

	static void endJvms() {
		idleJvms.values().forEach(TestJvm::close);
		idleJvms.clear();
	}

	private static Path compile() throws IOException {
		return Release
			.compile(Stream.concat(Stream.of(LedgerProgram.class), CONTROLLERS.stream()).map(Release::source).toList());
	}

	private RestClient connect() {
		String port = PORT.matcher(awaitOutput(" READY")).results().findFirst().orElseThrow().group(1);
		SimpleClientHttpRequestFactory requests = new SimpleClientHttpRequestFactory();
		requests.setReadTimeout(TestJvm.PATIENCE);
		return RestClient.builder()
			.requestFactory(requests)
			.requestInterceptor(this::send)
			.baseUrl("http://127.0.0.1:" + port)
			.build();
	}

	/** Wait until this instance has printed a text, and return its output. */
	private String awaitOutput(String text) {
		this.jvm.await(TestJvm.PATIENCE, () -> this.jvm.output().indexOf(text, this.printed) >= 0);
		return this.jvm.output().substring(this.printed);
	}

	private ClientHttpResponse send(HttpRequest request, byte[] body, ClientHttpRequestExecution execution) {
		try {
			ClientHttpResponse response = execution.execute(request, body);
			// Waits for the response
			response.getStatusCode();
			return response;
		}
		catch (IOException ex) {
			throw this.jvm.failure(request.getURI() + " has failed with " + ex);
		}
	}

	String get(String path, Object... variables) {
		return this.client.get().get().uri(path, variables).retrieve().body(String.class);
	}

	/** Submit an order as a user with a token. */
	String submit(String order) {
		return this.client.get()
			.get()
			.uri("/submit?order={o}", order)
			.header("Authorization", "Bearer ann")
			.retrieve()
			.body(String.class);
	}

	/** Post an order from a browser behind a proxy. */
	String submit(String path, String order, Map<String, String> headers) {
		return post(path, "{\"id\": \"%s\", \"lines\": [1, 2]}".formatted(order), headers);
	}

	String post(String path, String json, Map<String, String> headers) {
		return this.client.get().post().uri(path).headers((sent) -> {
			sent.set("Cookie", "JSESSIONID=1; theme=dark; _ga=" + UUID.randomUUID());
			sent.set("X-Forwarded-For", "192.0.2.1");
			sent.set("Accept-Language", "de");
			headers.forEach(sent::set);
		}).contentType(MediaType.APPLICATION_JSON).body(json).retrieve().body(String.class);
	}

	/** Acquire a lock and return its token, which is 0 in EFFICIENCY. */
	long hold(String key, LockMode mode) {
		return Long.parseLong(hold(key, mode, 120).replaceAll("^null$", "0"));
	}

	private String hold(String key, LockMode mode, int seconds) {
		return get("/hold?key={k}&mode={m}&seconds={s}", key, mode, seconds);
	}

	void assertBusy(String key, LockMode mode) {
		assertThat(hold(key, mode, 0)).as("%s in %s", key, mode).contains("LockNotAcquiredException");
	}

	void release(String key) {
		assertThat(get("/release?key={k}", key)).isEqualTo("released");
	}

	void clean(String table) {
		assertThat(get("/cleanup?table={t}", table)).isEqualTo("cleaned");
	}

	long transfer() {
		return Long.parseLong(get("/transfer"));
	}

	@Override
	public void close() {
		this.jvm.send("close");
		awaitOutput("LEDGER CLOSED");
		idleJvms.put(this.library, this.jvm);
	}

}
