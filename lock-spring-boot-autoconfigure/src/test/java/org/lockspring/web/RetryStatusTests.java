package org.lockspring.web;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

import jakarta.servlet.ServletException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.lockspring.autoconfigure.MemoryLockFaultsAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurationSupport;

import static org.assertj.core.api.Assertions.assertThat;

/** Status 503 invites a retry, so a request that has committed must not get it. */
@Tag("extended")
class RetryStatusTests {

	private static final List<String> HARMLESS = List.of("/after/nothing", "/after/reading", "/after/rollback",
			"/inside", "/once", "/transfer");

	@Test
	void onlyARequestWithoutCommitsGets503() {
		run((mvc, faults) -> {
			faults.makeUnavailable();
			assertThat(status(mvc, "/after/commit")).isEqualTo(500);
			assertThat(status(mvc, "/after/auto-commit")).isEqualTo(500);
			assertThat(status(mvc, "/after/auto-commit-and-reading")).isEqualTo(500);
			assertThat(status(mvc, "/elsewhere")).isEqualTo(500);
			// On the same thread, so the earlier requests must have left nothing
			HARMLESS.forEach((path) -> assertThat(status(mvc, path)).as(path).isEqualTo(503));
		});
	}

	@Test
	void theStatementsOfTheLockAreNoCommitsOfTheRequest() {
		run((mvc, faults) -> {
			for (String path : List.of("/transfer", "/once", "/claimed")) {
				faults.lose("wallet");
				assertThat(status(mvc, path)).as(path).isEqualTo(503);
			}
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "spring.mvc.problemdetails.enabled=true", "own-mvc=true" })
	void aCommitAlsoCountsWithProblemDetailsOrAnOwnConfiguration(String property) {
		run((mvc, faults) -> {
			faults.makeUnavailable();
			assertThat(status(mvc, "/after/commit")).isEqualTo(500);
			assertThat(status(mvc, "/after/auto-commit")).isEqualTo(500);
			assertThat(status(mvc, "/elsewhere")).isEqualTo(500);
			assertThat(status(mvc, "/after/nothing")).isEqualTo(503);
		}, property);
	}

	@Test
	void aBusyLockGets409AfterACommitToo() {
		run((mvc, faults) -> {
			faults.makeBusy("wallet");
			assertThat(status(mvc, "/after/commit")).isEqualTo(409);
		});
	}

	private static void run(BiConsumer<MockMvc, LockFaults> test, String... properties) {
		new WebApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(JacksonAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
							WebMvcAutoConfiguration.class, DataSourceAutoConfiguration.class,
							DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
							TransactionAutoConfiguration.class, LockAutoConfiguration.class,
							LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
							LockProblemDetailsAutoConfiguration.class, MemoryLockFaultsAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
			.withPropertyValues(properties)
			.withUserConfiguration(Wallets.class, OwnMvc.class)
			.run((context) -> {
				context.getBean(JdbcTemplate.class).execute("CREATE TABLE audit (id INT)");
				test.accept(MockMvcBuilders.webAppContextSetup(context).build(), context.getBean(LockFaults.class));
			});
	}

	private static int status(MockMvc mvc, String path) {
		try {
			return mvc.perform(MockMvcRequestBuilders.post(path)).andReturn().getResponse().getStatus();
		}
		catch (ServletException ex) {
			return 500; // as the container would answer
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnProperty("own-mvc")
	static class OwnMvc extends WebMvcConfigurationSupport {

	}

	@RestController
	static class Wallets {

		private final JdbcTemplate jdbc;

		private final LockTemplate locks;

		private final TransactionTemplate writing;

		private final TransactionTemplate reading;

		Wallets(JdbcTemplate jdbc, LockTemplate locks, PlatformTransactionManager manager) {
			this.jdbc = jdbc;
			this.locks = locks;
			this.writing = new TransactionTemplate(manager);
			this.reading = new TransactionTemplate(manager);
			this.reading.setReadOnly(true);
		}

		@PostMapping("/after/{step}")
		public void after(@PathVariable String step) {
			if (step.startsWith("auto-commit")) {
				write();
			}
			if (step.endsWith("reading")) {
				this.reading.executeWithoutResult((status) -> this.jdbc.queryForList("SELECT id FROM audit"));
			}
			if (step.equals("commit") || step.equals("rollback")) {
				this.writing.executeWithoutResult((status) -> {
					write();
					if (step.equals("rollback")) {
						status.setRollbackOnly();
					}
				});
			}
			lock();
		}

		@PostMapping("/elsewhere")
		public void elsewhere() {
			CompletableFuture.runAsync(() -> after("commit")).join();
		}

		@PostMapping("/inside")
		@Transactional
		public void inside() {
			write();
			lock();
		}

		@PostMapping("/once")
		@DistributedLock(key = "wallet", mode = LockMode.CORRECTNESS, once = "@yearly")
		public void once() {
			write();
		}

		@PostMapping("/transfer")
		@Transactional
		@DistributedLock(key = "wallet", mode = LockMode.CORRECTNESS)
		public void transfer() {
			write();
		}

		@PostMapping("/claimed")
		@DistributedLock(key = "wallet", mode = LockMode.CORRECTNESS)
		public void claimedAhead() {
			this.writing.executeWithoutResult((status) -> write());
		}

		private void write() {
			this.jdbc.update("INSERT INTO audit VALUES (1)");
		}

		private void lock() {
			this.locks.execute(LockRequest.of("wallet"), (lease) -> null);
		}

	}

}
