package org.lockspring.bank;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import org.lockspring.bank.Call.Tenant;
import org.lockspring.bank.Outcomes.Outcome;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.http.HttpHeaders;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;

/** One instance of the bank: a web application. */
final class Branch implements AutoCloseable {

	/** HikariCP's default. */
	static final int CONNECTIONS = 10;

	/** For stacks that authenticate their requests. */
	static final String PASSWORD = "teller";

	private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final Outcomes outcomes;

	private final ConfigurableApplicationContext context;

	Branch(Stack stack, Map<Tenant, DriverManagerDataSource> databases, List<String> properties, Thief thief,
			Outcomes outcomes) {
		this.outcomes = outcomes;
		this.context = stack.application(databases, outcomes)
			.sources(Services.class)
			.web(WebApplicationType.SERVLET)
			.initializers((GenericApplicationContext created) -> {
				// The context does not close such a bean
				created.getBeanFactory().registerSingleton("stack", stack);
				created.registerBean(Thief.class, () -> thief);
				created.registerBean(Outcomes.class, () -> outcomes);
			})
			.properties("spring.main.banner-mode=off", "server.address=127.0.0.1", "server.port=0",
					"spring.mvc.problemdetails.enabled=true", LongTtl.PROPERTY, "lock.wait-time=20s",
					"logging.level.org.apache.catalina.core=OFF", "logging.level.org.lockspring.web=OFF",
					// The workload nests calls on purpose
					"lock.intended.lock-inside-transaction=*")
			.properties(properties.toArray(String[]::new))
			.run();
	}

	<T> T bean(Class<T> type) {
		return this.context.getBean(type);
	}

	/** Send requests at once, and note their outcomes. */
	CompletableFuture<Void> send(List<Call> calls) {
		this.context.getBean(Teller.class).announce(calls);
		return CompletableFuture.allOf(calls.stream().map(this::send).toArray(CompletableFuture<?>[]::new))
			.thenRun(this.context.getBean(Teller.class)::awaitTasks);
	}

	private CompletableFuture<Void> send(Call call) {
		return post("/calls/" + call.id())
			.thenAccept((response) -> this.outcomes.ended(call, switch (response.statusCode()) {
				case 200 -> Outcome.DONE;
				case 409, 503 -> Outcome.REFUSED;
				default -> Outcome.FAILED;
			}));
	}

	CompletableFuture<HttpResponse<String>> post(String path, String... header) {
		HttpRequest.Builder request = HttpRequest
			.newBuilder(URI
				.create("http://127.0.0.1:" + this.context.getEnvironment().getProperty("local.server.port") + path))
			.header(HttpHeaders.AUTHORIZATION, "Basic " + HttpHeaders.encodeBasicAuth("ann", PASSWORD, null))
			.POST(HttpRequest.BodyPublishers.noBody());
		return this.client.sendAsync(((header.length > 0) ? request.headers(header) : request).build(),
				HttpResponse.BodyHandlers.ofString());
	}

	@Override
	public void close() {
		this.context.close();
	}

	@Import({ Teller.class, Website.class, Counter.class, Counter.Vault.class, TenantAspect.class })
	@EnableAsync
	@EnableMethodSecurity
	@EnableResilientMethods
	static class Services {

		@Bean
		SimpleAsyncTaskExecutor taskExecutor() {
			SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
			executor.setTaskDecorator(new LeaseTaskDecorator());
			return executor;
		}

	}

}
