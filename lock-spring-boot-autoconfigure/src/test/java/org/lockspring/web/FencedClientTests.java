package org.lockspring.web;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.internal.ManagedLease;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.client.support.RestClientAdapter;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.service.annotation.GetExchange;
import org.springframework.web.service.invoker.HttpServiceProxyFactory;
import org.springframework.web.service.registry.ImportHttpServices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The clients that Spring Boot configures send the tokens of the current locks. */
class FencedClientTests {

	/** The headers that a server has received; empty ones for requests without tokens. */
	private static final List<String> received = new CopyOnWriteArrayList<>();

	private static HttpServer server;

	private static ConfigurableApplicationContext context;

	private static LockTemplate locks;

	@BeforeAll
	static void start() throws IOException {
		server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
		server.createContext("/", FencedClientTests::answer);
		server.start();
		SpringApplication application = ClientApplication.with(ClientApplication.ALL_CLIENTS)
			.sources(Application.class)
			.properties("lock.fencing.http.hosts=other.example.com, localhost:" + server.getAddress().getPort(),
					"spring.http.serviceclient.default.base-url=" + url("localhost", "/"))
			.build();
		context = application.run();
		locks = context.getBean(LockTemplate.class);
	}

	@AfterAll
	static void stop() {
		context.close();
		server.stop(0);
	}

	@BeforeEach
	void forget() {
		received.clear();
	}

	/** Redirect a request to the same server under a name that may not have tokens. */
	private static void answer(HttpExchange exchange) throws IOException {
		received.add(Optional.ofNullable(exchange.getRequestHeaders().getFirst(FencingTokenHeader.NAME)).orElse(""));
		boolean redirected = exchange.getRequestURI().getPath().equals("/redirected");
		if (redirected) {
			exchange.getResponseHeaders().add("Location", url("127.0.0.1", "/"));
		}
		exchange.sendResponseHeaders(redirected ? 307 : 200, -1);
		exchange.close();
	}

	private static String url(String host, String path) {
		return "http://%s:%d%s".formatted(host, server.getAddress().getPort(), path);
	}

	private static <T> T locked(LockCallback<T, RuntimeException> callback) {
		return locks.execute(LockRequest.of("order:42").withMode(LockMode.CORRECTNESS), callback);
	}

	private static String header(LockLease lease) {
		return FencingTokenHeader.of(List.of(lease));
	}

	@ParameterizedTest
	@EnumSource
	void everyClientSendsTheTokensOfTheThread(Client client) {
		String sent = locked((lease) -> {
			client.get(url("localhost", "/"));
			return header(lease);
		});
		assertThat(received).containsExactly(sent);
	}

	@ParameterizedTest
	@EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "HTTP_INTERFACE")
	void otherHostReceivesNoTokenNotEvenByARedirect(Client client) {
		locked((lease) -> {
			client.get(url("127.0.0.1", "/"));
			assertThat(received).containsExactly("");
			assertThatThrownBy(() -> client.get(url("localhost", "/redirected")))
				.hasStackTraceContaining("redirects to " + url("127.0.0.1", "/"));
			assertThat(received).containsExactly("", header(lease));
			return null;
		});
		client.get(url("localhost", "/redirected"));
		// The WebClient of Spring Boot 3.4 follows no redirects by default
		boolean follows = client != Client.WEB_CLIENT || !SpringBootVersion.getVersion().startsWith("3.4.");
		assertThat(received.subList(2, received.size())).isEqualTo(follows ? List.of("", "") : List.of(""));
	}

	@ParameterizedTest
	@EnumSource
	void lostLockSendsNothing(Client client) {
		LockLease lease = locks.acquireDetached(LockRequest.of("order:42").withMode(LockMode.CORRECTNESS));
		lease.close();
		CurrentLock.with(lease, () -> assertThatThrownBy(() -> client.get(url("localhost", "/")))
			.hasStackTraceContaining(LockLostException.class.getName()));
		assertThat(received).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "GET, false", "POST, false", "GET, true", "POST, true" })
	void lossAfterARequestThatMayWriteIsAnUnknownOutcome(String name, boolean reactive) {
		HttpMethod method = HttpMethod.valueOf(name);
		assertThatThrownBy(() -> locked((lease) -> {
			if (reactive) {
				context.getBean(WebClient.Builder.class)
					.build()
					.method(method)
					.uri(url("localhost", "/"))
					.retrieve()
					.toBodilessEntity()
					.block();
			}
			else {
				context.getBean(RestClient.Builder.class)
					.build()
					.method(method)
					.uri(url("localhost", "/"))
					.retrieve()
					.toBodilessEntity();
			}
			((ManagedLease) lease).lose(new IllegalStateException("revoked"));
			return header(lease);
		})).isInstanceOf(name.equals("GET") ? LockLostException.class : LockOutcomeUnknownException.class);
	}

	@Test
	void otherThreadHasTheTokensOnlyWithTheLease() {
		locked((lease) -> {
			CompletableFuture.runAsync(() -> Client.REST_CLIENT.get(url("localhost", "/"))).join();
			CompletableFuture.runAsync(() -> CurrentLock.with(lease, () -> {
				Client.REST_CLIENT.get(url("localhost", "/"));
				return null;
			})).join();
			assertThat(received).containsExactly("", header(lease));
			return null;
		});
	}

	@Test
	void chainHasTheTokensOnEveryThread() {
		WebClient client = context.getBean(WebClient.Builder.class).build();
		String sent = context.getBean(ReactiveLockTemplate.class)
			.execute(LockRequest.of("order:42").withMode(LockMode.CORRECTNESS),
					(lease) -> client.get()
						.uri(url("localhost", "/"))
						.retrieve()
						.toBodilessEntity()
						.map((done) -> header(lease)))
			.block();
		assertThat(received).containsExactly(sent);
	}

	@Test
	void hostThatCouldNeverMatchIsRefused() {
		for (String host : List.of("http://ledger", "ledger/path", "*.example.com", "user@ledger", "")) {
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> new FencedRequestFactory(new SimpleClientHttpRequestFactory(),
						SimpleClientHttpRequestFactory::new, List.of(host)))
				.withMessageContaining("lock.fencing.http.hosts");
		}
	}

	private enum Client {

		REST_CLIENT {
			@Override
			void get(String url) {
				context.getBean(RestClient.Builder.class).build().get().uri(url).retrieve().toBodilessEntity();
			}
		},

		REST_TEMPLATE {
			@Override
			void get(String url) {
				RestTemplate template = context.getBean(RestTemplateBuilder.class).build();
				template.getForObject(url, String.class);
			}
		},

		WEB_CLIENT {
			@Override
			void get(String url) {
				context.getBean(WebClient.Builder.class).build().get().uri(url).retrieve().toBodilessEntity().block();
			}
		},

		HTTP_INTERFACE {
			@Override
			void get(String url) {
				context.getBean(Orders.class).get();
			}
		};

		abstract void get(String url);

	}

	interface Orders {

		@GetExchange("/")
		void get();

	}

	@Configuration(proxyBeanMethods = false)
	@ImportHttpServices(Orders.class)
	static class Application {

		/** Spring Boot 3 has no {@code @ImportHttpServices}. */
		@Bean
		@ConditionalOnMissingClass("org.springframework.web.service.registry.ImportHttpServices")
		Orders orders(RestClient.Builder builder) {
			return HttpServiceProxyFactory
				.builderFor(RestClientAdapter.create(builder.baseUrl(url("localhost", "/")).build()))
				.build()
				.createClient(Orders.class);
		}

	}

}
