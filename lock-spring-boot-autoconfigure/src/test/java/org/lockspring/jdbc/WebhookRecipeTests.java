package org.lockspring.jdbc;

import java.io.IOException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.internal.report.Reporter;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The webhook of docs/guide/web.md, whose work includes other work that is done once. */
@Tag("extended")
@SpringBootTest(classes = WebhookRecipeTests.Application.class,
		properties = { "lock.efficiency.backend=memory", "lock.correctness.backend=memory", "spring.data.redis.port=1",
				"spring.datasource.generate-unique-name=true", "lock.on-mistake=warn" })
@AutoConfigureMockMvc
class WebhookRecipeTests {

	@Autowired
	private MockMvc http;

	@Autowired
	private Webhooks webhooks;

	@Autowired
	private Reporter reporter;

	private int deliver(String id, String order) throws Exception {
		return this.http.perform(MockMvcRequestBuilders.post("/events").param("id", id).param("order", order))
			.andReturn()
			.getResponse()
			.getStatus();
	}

	@Test
	void senderGetsSuccessOnlyIfItsOwnEventIsDone() throws Exception {
		assertThat(deliver("first", "17")).isEqualTo(200);
		assertThat(deliver("first", "17")).isEqualTo(200);
		assertThat(new LockMistakes(this.reporter).list()).isEmpty();
		assertThat(deliver("second", "17")).isEqualTo(500);
		assertThat(new LockMistakes(this.reporter).list()).singleElement()
			.satisfies((mistake) -> assertThat(mistake.statement()).contains("Webhooks#handle", "inner call"));
		assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(() -> this.webhooks.handle("second", "17"))
			.withMessageContainingAll("'event:second' is NOT done", "'receipt:17'")
			.satisfies((ex) -> assertThat(ex.getRun().key()).isEqualTo("receipt:17"))
			.satisfies((ex) -> assertThat(statusInKotlin(ex)).isEqualTo(500));
		assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(() -> this.webhooks.handle("first", "17"))
			.satisfies((ex) -> assertThat(statusInKotlin(ex)).isEqualTo(200));
	}

	private static int statusInKotlin(WorkAlreadyDoneException ex) {
		return new example.kotlin.Webhooks(new JdbcTemplate()).answer(ex).getStatusCode().value();
	}

	/** Spring MVC also selects a handler by the causes of an exception. */
	@Test
	void strictApplicationGetsAnExceptionThatNoHandlerMistakes() {
		new ApplicationContextRunner().withUserConfiguration(Application.class)
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
					"spring.data.redis.port=1", "spring.datasource.generate-unique-name=true", "lock.on-mistake=fail")
			.run((context) -> {
				context.getBean(Webhooks.class).handle("first", "17");
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> context.getBean(Webhooks.class).handle("second", "17"))
					.withNoCause();
			});
	}

	@Test
	void handlerIsTheOneOfTheGuide() throws IOException {
		WorkOnceGuideTests.assertCopied("guide/web.md", "@ExceptionHandler(", WebhookRecipeTests.class);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import({ Receipts.class, Webhooks.class })
	static class Application {

	}

	static class Receipts {

		@DistributedLock(key = "receipt:#{#order}", mode = LockMode.CORRECTNESS, once = "forever")
		public void create(String order) {
		}

	}

	@RestController
	static class Webhooks {

		private final Receipts receipts;

		Webhooks(Receipts receipts) {
			this.receipts = receipts;
		}

		@PostMapping("/events")
		@DistributedLock(key = "event:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "5s", once = "forever")
		public void handle(@RequestParam String id, @RequestParam String order) {
			this.receipts.create(order);
		}

		@ExceptionHandler(WorkAlreadyDoneException.class)
		public ResponseEntity<Void> answer(WorkAlreadyDoneException ex) {
			// If a nested run-once call threw this, the event has failed
			return ResponseEntity.status(ex.isFromInnerCall() ? 500 : 200).build();
		}

	}

}
