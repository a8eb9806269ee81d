package org.lockspring.web;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockKeyException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.lockspring.backend.StoredLock;
import org.lockspring.memory.MemoryLockBackend;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.mock.web.MockMultipartHttpServletRequest;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.RequestBuilder;
import org.springframework.test.web.servlet.request.MockHttpServletRequestBuilder;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.multipart.MultipartFile;
import org.springframework.web.server.ResponseStatusException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Double submissions to two applications that share a store. */
class RejectDuplicatesTests {

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final WebApplicationContextRunner runner = new WebApplicationContextRunner()
		.withConfiguration(
				AutoConfigurations.of(JacksonAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
						WebMvcAutoConfiguration.class, LockAutoConfiguration.class,
						LockAnnotationAutoConfiguration.class, LockProblemDetailsAutoConfiguration.class))
		.withPropertyValues("lock.on-mistake=fail")
		.withBean(MemoryLockBackend.class, () -> this.store)
		.withUserConfiguration(Orders.class);

	@Test
	void onlyTheSameRequestOfTheSameUserIsRejected() {
		String body = "{\"tags\": [\"a\", \"b\"], \"cards\": [{\"number\": \"secret\"}]}";
		List<Supplier<RequestBuilder>> different = List.of(() -> json(body),
				() -> json(body.replace("secret", "secret2")), () -> json(body).principal(() -> "secret-alice"),
				() -> json(body).principal(() -> "secret-bob"),
				() -> json(body).principal(() -> "secret-bob").header("X-Tenant", "south"),
				() -> json(body).header("X-Token", "secret-1"), () -> json(body).header("X-Token", "secret-2"),
				() -> json(body).header("X-Forwarded-For", "192.0.2.1"), () -> upload("one"), () -> upload("two"),
				() -> post("/form").param("a", "1"), () -> post("/form").param("a", "2"),
				() -> post("/later").param("status", "200"));
		this.runner.run((first) -> this.runner.run((second) -> {
			MockMvc one = MockMvcBuilders.webAppContextSetup(first).build();
			MockMvc two = MockMvcBuilders.webAppContextSetup(second).build();
			for (Supplier<RequestBuilder> request : different) {
				assertThat(status(one, request.get())).as("request %d", different.indexOf(request)).isEqualTo(200);
				assertThat(status(two, request.get())).as("request %d", different.indexOf(request)).isEqualTo(409);
			}
			assertThat(two.perform(json(body.replace("\"a\", \"b\"", "\"b\", \"a\"")).header("traceparent", "new"))
				.andReturn()
				.getResponse()
				.getContentAsString()).contains("This request has already been submitted.")
				.doesNotContain("submission:");
			assertThat(this.store.findAll("application:{submission", 100)).hasSameSizeAs(different)
				.extracting(StoredLock::name)
				.allMatch((name) -> name.matches("application:\\{submission:[\\w.]+#\\w+:[0-9a-f]{64}}"));
		}));
	}

	@Test
	void failedRequestCanBeSentAgainAtOnce() {
		this.runner.run((context) -> {
			MockMvc mvc = MockMvcBuilders.webAppContextSetup(context).build();
			for (int i = 0; i < 2; i++) {
				for (String path : List.of("/now", "/later")) {
					assertThat(status(mvc, post(path).param("status", "400"))).isEqualTo(400);
					assertThat(status(mvc, post(path).param("status", "503"))).isEqualTo(503);
				}
			}
		});
	}

	@Test
	void keyAndUserReplaceTheirDefaultsAndTheLockOfTheClassStays() {
		this.runner.run((context) -> {
			MockMvc mvc = MockMvcBuilders.webAppContextSetup(context).build();
			assertThat(mvc.perform(post("/carts?user=a&cart=1&note=x")).andReturn().getResponse().getContentAsString())
				.isEqualTo("orders");
			assertThat(status(mvc, post("/carts?user=a&cart=1&note=y").principal(() -> "other"))).isEqualTo(409);
			assertThat(status(mvc, post("/carts?user=b&cart=1&note=x"))).isEqualTo(200);
		});
	}

	@Test
	void contentThatCannotBeComparedIsRefused() {
		this.runner.run((context) -> {
			MockMvc mvc = MockMvcBuilders.webAppContextSetup(context).build();
			assertThatExceptionOfType(ServletException.class)
				.isThrownBy(() -> mvc.perform(post("/form").contentType("text/plain").content("secret")))
				.withCauseInstanceOf(LockKeyException.class)
				.withMessageContainingAll("Orders#form", "argument 1", "Set 'key'");
			assertThat(this.store.findAll("", 1)).isEmpty();
		});
		this.runner.withUserConfiguration(Streaming.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("cannot compare a stream"));
	}

	private static MockHttpServletRequestBuilder post(String path) {
		return MockMvcRequestBuilders.post(path);
	}

	private static MockHttpServletRequestBuilder json(String body) {
		return post("/orders").contentType("application/json").content(body);
	}

	private static RequestBuilder upload(String content) {
		// The multipart builder of Spring 6 has other signatures
		return (context) -> {
			MockMultipartHttpServletRequest request = new MockMultipartHttpServletRequest(context);
			request.setRequestURI("/files");
			request.addFile(new MockMultipartFile("file", "a.txt", null, content.getBytes(StandardCharsets.UTF_8)));
			return request;
		};
	}

	private static int status(MockMvc mvc, RequestBuilder request) throws Exception {
		MvcResult result = mvc.perform(request).andReturn();
		if (result.getRequest().isAsyncStarted()) {
			result = mvc.perform(MockMvcRequestBuilders.asyncDispatch(result)).andReturn();
		}
		return result.getResponse().getStatus();
	}

	record Order(Set<String> tags, List<Card> cards) {
	}

	/** It has neither equals() nor toString(). */
	static class Card {

		public String number;

	}

	@RestController
	@DistributedLock("orders")
	static class Orders {

		@PostMapping("/orders")
		@RejectDuplicates(within = "1h")
		public void place(@RequestBody Order order, HttpServletRequest request) {
		}

		@PostMapping("/files")
		@RejectDuplicates(within = "1h")
		public void upload(@RequestParam MultipartFile file) {
		}

		@PostMapping("/form")
		@RejectDuplicates(within = "1h")
		public void form(HttpServletRequest request, HttpServletResponse response) {
		}

		@PostMapping("/carts")
		@RejectDuplicates(within = "1h", user = "#user", key = "#cart")
		public String checkOut(String user, String cart, String note) {
			return CurrentLock.lease().key();
		}

		@PostMapping("/now")
		@RejectDuplicates(within = "1h")
		public ResponseEntity<Void> now(int status) {
			if (status >= 500) {
				throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE);
			}
			return ResponseEntity.status(status).build();
		}

		@PostMapping("/later")
		@RejectDuplicates(within = "1h")
		public CompletableFuture<ResponseEntity<Void>> later(int status) {
			return CompletableFuture.supplyAsync(() -> ResponseEntity.status(now(status).getStatusCode()).build());
		}

	}

	static class Streaming {

		@RejectDuplicates
		public void read(InputStream body) {
		}

	}

}
