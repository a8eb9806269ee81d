package org.lockspring.annotation;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;

import com.sun.net.httpserver.HttpServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.support.RestClientAdapter;
import org.springframework.web.client.support.RestClientHttpServiceGroupConfigurer;
import org.springframework.web.service.annotation.GetExchange;
import org.springframework.web.service.invoker.HttpServiceProxyFactory;
import org.springframework.web.service.registry.ImportHttpServices;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Clients that Spring creates from an interface, without a class.
 */
@Tag("extended")
class LockedClientTests {

	private HttpServer server;

	@BeforeEach
	void start() throws IOException {
		this.server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
		this.server.createContext("/", (exchange) -> {
			byte[] response = exchange.getRequestURI().getPath().getBytes(StandardCharsets.UTF_8);
			exchange.sendResponseHeaders(200, response.length);
			exchange.getResponseBody().write(response);
			exchange.close();
		});
		this.server.start();
	}

	@AfterEach
	void stop() {
		this.server.stop(0);
	}

	@ParameterizedTest
	@ValueSource(classes = { Client.class, ImportedClient.class })
	void anHttpClientIsLockedByItsInterface(Class<?> configuration) {
		Locks.application(configuration)
			.withPropertyValues("url=http://localhost:" + this.server.getAddress().getPort())
			.run((context) -> {
				assertThat(context).hasNotFailed();
				assertThat(context.getBean(Stock.class).level("7")).isEqualTo("/stock/7");
				assertThat(context.getBean(RecordingBackend.class).events).containsExactly("acquired stock-7",
						"released stock-7");
			});
	}

	@Test
	void aClientOfAnotherLibraryIsLockedByItsInterface() {
		Locks.application(PlainProxy.class).run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(context.getBean(Stock.class).level("7")).isEqualTo("7");
			assertThat(context.getBean(RecordingBackend.class).acquired()).containsExactly("stock-7");
		});
	}

	interface Stock {

		@GetExchange("/stock/{id}")
		@DistributedLock("stock-#{#id}")
		String level(@PathVariable String id);

	}

	@Configuration(proxyBeanMethods = false)
	static class Client {

		@Bean
		Stock stock(Environment environment) {
			RestClient client = RestClient.create(environment.getRequiredProperty("url"));
			return HttpServiceProxyFactory.builderFor(RestClientAdapter.create(client))
				.build()
				.createClient(Stock.class);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class PlainProxy {

		@Bean
		Stock stock() {
			return (Stock) Proxy.newProxyInstance(Stock.class.getClassLoader(), new Class<?>[] { Stock.class },
					(proxy, method, args) -> method.getName().equals("level") ? args[0] : method.invoke("stock", args));
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportHttpServices(types = Stock.class)
	static class ImportedClient {

		@Bean
		RestClientHttpServiceGroupConfigurer configurer(Environment environment) {
			return (groups) -> groups
				.forEachClient((group, builder) -> builder.baseUrl(environment.getRequiredProperty("url")));
		}

	}

}
