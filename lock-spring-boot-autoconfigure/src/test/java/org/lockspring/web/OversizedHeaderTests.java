package org.lockspring.web;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.client.WebClientResponseException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The sender explains a request whose tokens exceed the header limit of Tomcat. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class OversizedHeaderTests {

	private static final String CAUSE = "The request headers are probably too large for the receiver";

	private static final Pattern REMEDY = Pattern.compile("set (server\\.\\S+=\\w+)");

	private static final List<String> HOSTS = List.of("localhost");

	private static LockTemplate locks;

	private static ConfigurableApplicationContext receiver;

	@BeforeAll
	static void start() {
		locks = new LockTemplate(new MemoryLockBackend(), LongTtl.settings("app"));
		receiver = startReceiver();
	}

	@AfterAll
	static void stop() {
		receiver.close();
		locks.close();
	}

	private static ConfigurableApplicationContext startReceiver(String... properties) {
		return new SpringApplicationBuilder(Receiver.class).web(WebApplicationType.SERVLET)
			.properties("server.port=0", "spring.main.banner-mode=off")
			.properties(properties)
			.run();
	}

	private static String get(Client client, ConfigurableApplicationContext server, String path, int count) {
		String url = "http://localhost:" + server.getEnvironment().getProperty("local.server.port") + path;
		return locks.executeAll(IntStream.range(0, count)
			.mapToObj((i) -> LockRequest.of("customer-account:" + i).withMode(LockMode.CORRECTNESS))
			.toList(), (lease) -> client.get(url));
	}

	@ParameterizedTest
	@CsvSource({ "REST_CLIENT, 100", "REST_TEMPLATE, 100", "WEB_CLIENT, 100", "REST_CLIENT, 500", "WEB_CLIENT, 500" })
	void printedRemedyLetsTheRequestThrough(Client client, int count, CapturedOutput output) {
		assertThatThrownBy(() -> get(client, receiver, "/tokens?secret=1", count)).isInstanceOf(client.badRequest);
		String warning = output.getOut().lines().filter((line) -> line.contains(CAUSE)).findFirst().orElseThrow();
		assertThat(warning).contains("WARN", "/tokens has failed", "for " + count + " locks")
			.doesNotContain("secret", "customer-account");
		Matcher remedy = REMEDY.matcher(warning);
		assertThat(remedy.find()).isTrue();
		try (ConfigurableApplicationContext raised = startReceiver(remedy.group(1))) {
			assertThat(get(client, raised, "/tokens", count)).isEqualTo(String.valueOf(count));
			assertThatThrownBy(() -> get(client, raised, "/invalid", count)).isInstanceOf(client.badRequest);
		}
		assertThat(output.getOut()).containsOnlyOnce(CAUSE);
	}

	@Test
	void exceptionOfABlockingClientHasTheExplanationAndTheResponse() {
		assertThatThrownBy(() -> get(Client.REST_CLIENT, receiver, "/tokens", 100)).hasMessageContaining(CAUSE)
			.hasMessageContaining("server.max-http-request-header-size=")
			.isInstanceOfSatisfying(HttpClientErrorException.BadRequest.class,
					(ex) -> assertThat(ex.getResponseBodyAsString()).startsWith("<!doctype html>"));
	}

	@ParameterizedTest
	@EnumSource
	void smallRequestIsExplainedOnlyIfTheServerBlamesItsHeaders(Client client, CapturedOutput output) {
		assertThatThrownBy(() -> get(client, receiver, "/bare", 2)).isInstanceOf(client.badRequest);
		assertThat(output.getOut()).doesNotContain(CAUSE);
		assertThatThrownBy(() -> get(client, receiver, "/too-large", 2)).hasMessageContaining("431");
		assertThat(output.getOut()).containsOnlyOnce(CAUSE);
	}

	enum Client {

		REST_CLIENT(HttpClientErrorException.BadRequest.class) {
			@Override
			String get(String url) {
				return RestClient.builder()
					.requestFactory(requests())
					.build()
					.get()
					.uri(url)
					.retrieve()
					.body(String.class);
			}
		},

		REST_TEMPLATE(HttpClientErrorException.BadRequest.class) {
			@Override
			String get(String url) {
				return new RestTemplate(requests()).getForObject(url, String.class);
			}
		},

		WEB_CLIENT(WebClientResponseException.BadRequest.class) {
			@Override
			String get(String url) {
				return WebClient.builder()
					.clientConnector(new ReactiveFencedConnector(new ReactorClientHttpConnector(),
							ReactorClientHttpConnector::new, HOSTS))
					.build()
					.get()
					.uri(url)
					.retrieve()
					.bodyToMono(String.class)
					.block();
			}
		};

		private final Class<?> badRequest;

		Client(Class<?> badRequest) {
			this.badRequest = badRequest;
		}

		abstract String get(String url);

		static FencedRequestFactory requests() {
			return new FencedRequestFactory(new JdkClientHttpRequestFactory(), JdkClientHttpRequestFactory::new, HOSTS);
		}

	}

	@RestController
	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class })
	static class Receiver {

		@GetMapping("/tokens")
		String tokens(@RequestHeader(FencingTokenHeader.NAME) String header) {
			return String.valueOf(FencingTokenHeader.parse(header).size());
		}

		@GetMapping("/invalid")
		ResponseEntity<String> invalid() {
			return ResponseEntity.badRequest().contentType(MediaType.APPLICATION_PROBLEM_JSON).body("{}");
		}

		@GetMapping("/bare")
		ResponseEntity<Void> bare() {
			return ResponseEntity.badRequest().build();
		}

		@GetMapping("/too-large")
		ResponseEntity<Void> tooLarge() {
			return ResponseEntity.status(431).build();
		}

	}

}
