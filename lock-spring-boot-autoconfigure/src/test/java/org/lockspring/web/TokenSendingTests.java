package org.lockspring.web;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import com.sun.net.httpserver.HttpServer;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import reactor.netty.http.client.HttpClient;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.JdkClientHttpRequestFactoryBuilder;
import org.springframework.boot.restclient.autoconfigure.RestClientSsl;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.webclient.autoconfigure.WebClientSsl;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * However the clients are configured, they send the tokens or the application is told.
 */
@Tag("extended")
class TokenSendingTests {

	private static final SslBundle BUNDLE = SslBundle.of(SslStoreBundle.NONE);

	private final List<String> received = new CopyOnWriteArrayList<>();

	private HttpServer server;

	private ConfigurableApplicationContext context;

	@BeforeEach
	void startServer() throws IOException {
		this.server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
		this.server.createContext("/", (exchange) -> {
			this.received.add(Objects.toString(exchange.getRequestHeaders().getFirst(FencingTokenHeader.NAME), ""));
			exchange.getResponseHeaders().add("Location", "/");
			exchange.sendResponseHeaders(exchange.getRequestURI().getPath().equals("/moved") ? 307 : 200, -1);
			exchange.close();
		});
		this.server.start();
	}

	@AfterEach
	void stop() {
		this.server.stop(0);
		if (this.context != null) {
			this.context.close();
		}
	}

	@Test
	void builderOfTheApplicationSendsTokens() {
		start(ClientApplication.ALL_CLIENTS, OwnBuilder.class);
		assertThat(mistakes()).isEmpty();
		assertThat(sendsToken(() -> restClient((builder) -> {
		}))).isTrue();
	}

	@Test
	void builderThatMayBeInjectedByItsClassIsReported() {
		start(ClientApplication.ALL_CLIENTS, OwnJdkBuilder.class);
		assertThat(this.context.getBean(JdkClientHttpRequestFactoryBuilder.class)).isNotNull();
		assertThat(mistakes()).singleElement().asString().contains("RestClient and RestTemplate send no tokens");
	}

	/** One fails if it has to turn redirects off, and the other would follow them. */
	@ParameterizedTest
	@ValueSource(classes = { OwnReflectiveBuilder.class, OwnImplementation.class })
	void unknownBuilderKeepsWorkingAndIsReported(Class<?> builder) {
		start(ClientApplication.ALL_CLIENTS, builder);
		assertThat(sendsToken(() -> restClient((settings) -> {
		}))).isFalse();
		assertThat(mistakes()).singleElement().asString().contains("RestClient and RestTemplate send no tokens");
	}

	@Test
	void restClientSendsTokensIfSpringBootHasNoBuilderBean() {
		start("RestClient");
		assertThat(mistakes()).isEmpty();
		assertThat(sendsToken(() -> restClient((builder) -> {
		}))).isTrue();
	}

	@Test
	void connectorOfTheApplicationIsReported() {
		start(ClientApplication.ALL_CLIENTS, OwnConnector.class);
		assertThat(sendsToken(() -> webClient((builder) -> {
		}, "/"))).isFalse();
		assertThat(mistakes()).singleElement().asString().contains("WebClient sends no tokens");
	}

	@Test
	void connectorThatFollowsTheRemedySendsTokens() {
		start(ClientApplication.ALL_CLIENTS, OwnFencedConnector.class);
		assertThat(mistakes()).isEmpty();
		assertThat(sendsToken(() -> webClient((builder) -> {
		}, "/"))).isTrue();
	}

	@Test
	void clientsWithAnSslBundleSendTokens() {
		start(ClientApplication.ALL_CLIENTS);
		assertThat(mistakes()).isEmpty();
		assertThat(sendsToken(() -> restClient(this.context.getBean(RestClientSsl.class).fromBundle(BUNDLE)))).isTrue();
		assertThat(sendsToken(() -> webClient(this.context.getBean(WebClientSsl.class).fromBundle(BUNDLE), "/")))
			.isTrue();
	}

	@Test
	void hostsWithoutAClientAreReported() {
		start("Ssl");
		assertThat(mistakes()).singleElement().asString().contains("no HTTP client");
	}

	@Test
	void hostsForOtherClientsCanBeIntended() {
		this.context = ClientApplication.with("Ssl")
			.run("--lock.fencing.http.hosts=localhost", "--lock.intended.tokens-not-sent=lock.fencing.http.hosts");
		assertThat(mistakes()).isEmpty();
	}

	@Test
	void mapperOfSpringBoot34RedirectsOnlyRequestsWithoutTokens() throws ClassNotFoundException {
		assumeTrue(SpringBootVersion.getVersion().startsWith("3.4."), "later versions have a builder of connectors");
		Class<?> mapper = Class.forName(WebClientSsl.class.getPackageName() + ".ReactorNettyHttpClientMapper");
		this.context = ClientApplication.with(ClientApplication.ALL_CLIENTS)
			.initializers((GenericApplicationContext beans) -> followRedirects(beans, mapper))
			.run("--lock.fencing.http.hosts=localhost");
		assertThatThrownBy(() -> sendsToken(() -> webClient((builder) -> {
		}, "/moved"))).hasStackTraceContaining("redirects to");
		assertThat(this.received).hasSize(1);
		webClient((builder) -> {
		}, "/moved");
		assertThat(this.received).hasSize(3).endsWith("", "");
	}

	private static <T> void followRedirects(GenericApplicationContext beans, Class<T> mapper) {
		beans.registerBean(mapper, () -> ProxyFactory.getProxy(mapper,
				(MethodInterceptor) (call) -> ((HttpClient) call.getArguments()[0]).followRedirect(true)));
	}

	private void start(String clients, Class<?>... beans) {
		this.context = ClientApplication.with(clients)
			.sources(beans)
			// For SSL, Reactor Netty 1.3.0 needs a native library
			.properties("spring.http.clients.imperative.factory=jdk", "spring.http.clients.reactive.connector=jdk")
			.run("--lock.fencing.http.hosts=localhost", "--lock.on-mistake=warn");
	}

	private List<String> mistakes() {
		return LockMistakes.of(this.context).list().stream().map(LockAssumptions.Result::statement).toList();
	}

	private boolean sendsToken(Runnable request) {
		this.received.clear();
		String header = this.context.getBean(LockTemplate.class)
			.execute(LockRequest.of("order:42").withMode(LockMode.CORRECTNESS), (lease) -> {
				request.run();
				return FencingTokenHeader.of(List.of(lease));
			});
		assertThat(this.received).hasSize(1);
		return this.received.contains(header);
	}

	private void restClient(Consumer<RestClient.Builder> settings) {
		this.context.getBean(RestClient.Builder.class)
			.apply(settings)
			.build()
			.get()
			.uri(url("/"))
			.retrieve()
			.toBodilessEntity();
	}

	private void webClient(Consumer<WebClient.Builder> settings, String path) {
		this.context.getBean(WebClient.Builder.class)
			.apply(settings)
			.build()
			.get()
			.uri(url(path))
			.retrieve()
			.toBodilessEntity()
			.block();
	}

	private String url(String path) {
		return "http://localhost:" + this.server.getAddress().getPort() + path;
	}

	static class OwnBuilder {

		@Bean
		ClientHttpRequestFactoryBuilder<?> builder() {
			return ClientHttpRequestFactoryBuilder.jdk();
		}

	}

	static class OwnJdkBuilder {

		@Bean
		JdkClientHttpRequestFactoryBuilder builder() {
			return ClientHttpRequestFactoryBuilder.jdk();
		}

	}

	static class OwnReflectiveBuilder {

		@Bean
		ClientHttpRequestFactoryBuilder<?> builder() {
			return ClientHttpRequestFactoryBuilder.of(SimpleClientHttpRequestFactory::new);
		}

	}

	static class OwnImplementation {

		@Bean
		ClientHttpRequestFactoryBuilder<?> builder() {
			// The type of the settings differs between the versions of Spring Boot
			return ProxyFactory.getProxy(ClientHttpRequestFactoryBuilder.class,
					(MethodInterceptor) (call) -> new SimpleClientHttpRequestFactory());
		}

	}

	static class OwnConnector {

		@Bean
		ClientHttpConnector connector() {
			return new JdkClientHttpConnector();
		}

	}

	static class OwnFencedConnector {

		@Bean
		ClientHttpConnector connector() {
			return new ReactiveFencedConnector(new JdkClientHttpConnector(), JdkClientHttpConnector::new,
					List.of("localhost"));
		}

	}

}
