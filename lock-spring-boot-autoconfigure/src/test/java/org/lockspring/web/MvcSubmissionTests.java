package org.lockspring.web;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import io.r2dbc.spi.Result;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.Filter;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.aopalliance.aop.Advice;
import org.junit.jupiter.api.Test;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.web.SubmissionPairs.Handler;
import org.lockspring.web.SubmissionServers.Click;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.servlet.autoconfigure.MultipartAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.MethodParameter;
import org.springframework.http.HttpEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.mock.web.MockMultipartHttpServletRequest;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.util.FileCopyUtils;
import org.springframework.validation.BindingResult;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.support.WebDataBinderFactory;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.method.support.HandlerMethodArgumentResolver;
import org.springframework.web.method.support.ModelAndViewContainer;
import org.springframework.web.multipart.MultipartFile;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

import static org.assertj.core.api.Assertions.assertThat;

class MvcSubmissionTests extends SubmissionContract {

	@Override
	WebApplicationType type() {
		return WebApplicationType.SERVLET;
	}

	@Override
	Class<?> application() {
		return Application.class;
	}

	@Override
	List<Handler> handlers() {
		return List.of(Handler.json("/reader", false), Handler.form("/fields?peek", false), Handler.form("/text", true),
				Handler.json("/resolved", true), Handler.json("/injected", false), Handler.json("/later", true),
				Handler.json("/listener", false), Handler.upload("/file", true));
	}

	@Test
	void largeFormStaysReadableAsAStreamAndAsParameters() {
		for (String path : List.of("/fields", "/request")) {
			for (boolean chunked : List.of(false, true)) {
				Click click = new Click(path).body(DuplicatesContract.FORM, "text=" + "a".repeat(1_500_000) + "&x=1");
				click.chunked = chunked;
				assertRuns(0, click, path + " " + chunked);
			}
		}
	}

	@Test
	void mockMvcWithoutFiltersStillFindsDuplicatesAndSites() {
		new WebApplicationContextRunner().withUserConfiguration(Handlers.class, DuplicatesContract.Locks.class)
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, WebMvcAutoConfiguration.class,
					HttpMessageConvertersAutoConfiguration.class))
			.withBean(MemoryLockBackend.class)
			.withBean(Shop.class)
			.run((context) -> {
				MockMvc mvc = MockMvcBuilders.webAppContextSetup(context).build();
				List<Integer> statuses = new ArrayList<>();
				for (String click : List.of("a.example 1", "a.example 1", "a.example 2", "b.example 2", "10.0.0.1 3",
						"app-2 3")) {
					String[] parts = click.split(" ", -1);
					statuses.add(mvc.perform((servlet) -> purchase(parts[0], parts[1]))
						.andReturn()
						.getResponse()
						.getStatus());
				}
				for (String content : List.of("1", "1", "2")) {
					statuses.add(mvc.perform((servlet) -> upload(content)).andReturn().getResponse().getStatus());
				}
				assertThat(statuses).containsExactly(200, 409, 200, 200, 200, 409, 200, 409, 200);
			});
	}

	/** The builders of requests differ between Spring Framework 6 and 7. */
	private static MockHttpServletRequest purchase(String host, String text) {
		MockHttpServletRequest request = new MockHttpServletRequest("POST", "/buy");
		request.setServerName(host);
		request.setContentType("application/json");
		request.setContent(("{\"text\": \"" + text + "\"}").getBytes(StandardCharsets.UTF_8));
		return request;
	}

	private static MockHttpServletRequest upload(String content) {
		MockMultipartHttpServletRequest request = new MockMultipartHttpServletRequest();
		request.setRequestURI("/file");
		request.addFile(new MockMultipartFile("file", content.getBytes(StandardCharsets.UTF_8)));
		return request;
	}

	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
			MultipartAutoConfiguration.class })
	@Import({ Handlers.class, Own.class, Shop.class, Advice.class })
	static class Application {

		@Bean
		Filter login() {
			return new MvcDuplicatesTests.Application().login();
		}

		/** Logging filters ask for both. */
		@Bean
		Filter peek() {
			return (request, response, chain) -> {
				if (String.valueOf(((HttpServletRequest) request).getQueryString()).startsWith("peek")) {
					request.getParameterMap();
					request.getInputStream().readAllBytes();
				}
				chain.doFilter(request, response);
			};
		}

	}

	record Resolved(String body) {
	}

	@RestController
	static class Own extends OwnHandler {

		@PostMapping("/own")
		@RepeatSubmit
		public Result own(int code) {
			return new Result(code);
		}

	}

	static class Shop {

		@Guarded
		public String order(String part) {
			return part;
		}

	}

	static class Resolver implements HandlerMethodArgumentResolver {

		@Override
		public boolean supportsParameter(MethodParameter parameter) {
			return List.of(Customer.class, Resolved.class).contains(parameter.getParameterType());
		}

		@Override
		public Object resolveArgument(MethodParameter parameter, ModelAndViewContainer model, NativeWebRequest request,
				WebDataBinderFactory binders) throws IOException {
			return (parameter.getParameterType() == Customer.class) ? Customer.load() : new Resolved(
					FileCopyUtils.copyToString(request.getNativeRequest(HttpServletRequest.class).getReader()));
		}

	}

	@RestController
	static class Handlers implements WebMvcConfigurer {

		private final Shop shop;

		private final HttpServletRequest current;

		Handlers(Shop shop, HttpServletRequest current) {
			this.shop = shop;
			this.current = current;
		}

		@Override
		public void addArgumentResolvers(List<HandlerMethodArgumentResolver> resolvers) {
			resolvers.add(new Resolver());
		}

		@PostMapping("/buy")
		@Guarded
		public String buy(Customer customer, @RequestBody Item item) {
			return item.text();
		}

		@PostMapping("/entity")
		@Guarded
		public String entity(HttpEntity<Item> item) {
			return item.getBody().text();
		}

		@PostMapping("/stamped")
		@Guarded
		public String stamped(@RequestBody Stamped item) {
			return item.text;
		}

		@PostMapping("/nothing")
		@Guarded
		public String nothing() {
			return "done";
		}

		@PostMapping("/vote")
		@Guarded
		public String vote() {
			return "done";
		}

		@PostMapping("/roam")
		@Guarded
		public String roam() {
			return "done";
		}

		@PostMapping("/bean")
		@Guarded
		public String bean(Item item) {
			return item.text();
		}

		@PostMapping("/loaded")
		@Guarded
		public String loaded(@ModelAttribute Stamped item, BindingResult errors) {
			return item.text;
		}

		@PostMapping("/text")
		@Guarded
		public String text(@RequestBody String form) {
			return "" + form.endsWith("a");
		}

		@PostMapping("/timestamp")
		@Guarded
		public String timestamp(Customer customer, @RequestParam String timestamp) {
			return timestamp;
		}

		@PostMapping("/map")
		@Guarded
		public String map(@RequestParam Map<String, String> all) {
			return all.get("nonce");
		}

		@PostMapping("/path/{id}")
		@Guarded
		public String path(@PathVariable String id, Locale locale, Principal user) {
			return id;
		}

		@PostMapping("/header")
		@Guarded
		public String header(@RequestHeader("X-Order-Time") String time) {
			return time;
		}

		@PostMapping("/cookie")
		@Guarded
		public String cookie(@CookieValue("_gid") String id) {
			return id;
		}

		@PostMapping("/tree")
		@Guarded
		public String tree(@RequestBody Object tree) {
			return "done";
		}

		@PostMapping("/unread")
		@Guarded
		public String unread(HttpServletRequest request) {
			return "done";
		}

		@PostMapping("/key")
		@RejectDuplicates(within = "1h", key = "{#item.product, #item.variant, #item.count}")
		public String key(@RequestBody Item item) {
			return "" + item.product();
		}

		@PostMapping("/template")
		@RejectDuplicates(within = "1h", key = "#{#item.product}:#{#item.variant}#{#item.count}")
		public String template(@RequestBody Item item, @RequestParam(required = false) String token) {
			return "done";
		}

		@PostMapping("/optional")
		@RejectDuplicates(within = "1h", key = "#item.product.trim()", user = "u:#{#item.variant}")
		public String optional(@RequestBody Item item) {
			return "done";
		}

		@PostMapping("/wrapped")
		@Guarded
		public ResponseEntity<Result> wrapped(int code) {
			return ResponseEntity.ok(new Result(code));
		}

		@PostMapping("/busy")
		@DistributedLock(key = "export", ttl = "1h", minHold = "1h", busyMessage = "twice")
		public String busy() {
			return "done";
		}

		@PostMapping("/request")
		@Guarded
		public String request(HttpServletRequest request) throws IOException {
			return large(request);
		}

		@PostMapping("/large")
		@Guarded
		public String large(HttpServletRequest request) throws IOException {
			return new String(request.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		}

		@PostMapping("/fields")
		@Guarded
		public String fields(WebRequest request) {
			return request.getParameter("x") + request.getParameter("text") + request.getParameterMap().keySet();
		}

		@PostMapping("/reader")
		@Guarded
		public String reader(HttpServletRequest request) throws IOException {
			return request.getReader().readLine();
		}

		@PostMapping("/resolved")
		@Guarded
		public String resolved(Customer customer, Resolved content) {
			return content.body();
		}

		@PostMapping("/injected")
		@Guarded
		public String injected() throws IOException {
			return large(this.current);
		}

		@PostMapping("/later")
		@Guarded
		public CompletableFuture<String> later(@RequestBody Item item) {
			return CompletableFuture.supplyAsync(item::text);
		}

		@PostMapping("/listener")
		@Guarded
		public void listener(HttpServletRequest request, HttpServletResponse response) throws IOException {
			AsyncContext async = request.startAsync();
			ServletInputStream input = async.getRequest().getInputStream();
			ByteArrayOutputStream body = new ByteArrayOutputStream();
			input.setReadListener(new ReadListener() {

				@Override
				public void onDataAvailable() throws IOException {
					byte[] buffer = new byte[1000];
					while (!input.isFinished() && input.isReady()) {
						body.write(buffer, 0, Math.max(0, input.read(buffer)));
					}
				}

				@Override
				public void onAllDataRead() throws IOException {
					response.getWriter().print(body.size());
					async.complete();
				}

				@Override
				public void onError(Throwable failure) {
					async.complete();
				}

			});
		}

		@PostMapping("/service")
		public String service(@RequestBody Item item) {
			return this.shop.order("first") + this.shop.order(item.text());
		}

		@PostMapping("/upload")
		@Guarded
		public byte[] upload(HttpServletRequest request) throws Exception {
			return request.getPart("file").getInputStream().readAllBytes();
		}

		@PostMapping("/file")
		@Guarded
		public byte[] file(Customer customer, MultipartFile file) throws IOException {
			return file.getBytes();
		}

	}

}
