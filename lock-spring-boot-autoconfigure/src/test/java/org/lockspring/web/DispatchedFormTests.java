package org.lockspring.web;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.apache.tomcat.util.descriptor.web.ErrorPage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.web.SubmissionContract.Guarded;
import org.lockspring.web.SubmissionServers.Click;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.tomcat.TomcatContextCustomizer;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;

import static org.assertj.core.api.Assertions.assertThat;

/** The parameters of a form that the guard has read, in each later dispatch. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DispatchedFormTests {

	private SubmissionServers servers;

	@BeforeAll
	void start() {
		this.servers = new SubmissionServers(WebApplicationType.SERVLET, Application.class);
	}

	@AfterAll
	void stop() {
		this.servers.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "/forward", "/include", "/thrown", "/refused", "/async", "/future", "/late-failure",
			"/forward-to-guard", "/include-guard" })
	void parametersAreTheSameAsWithoutTheGuard(String path) {
		for (String query : List.of("", "?both=query&page=1")) {
			// The guard reads only the beginning of the last form
			for (String text : List.of("a", "b+%C3%A4", "c".repeat(1_100_000))) {
				Click click = new Click(path + query).body(DuplicatesContract.FORM,
						"both=form&empty&both=again&text=" + text);
				click.chunked = text.startsWith("c");
				HttpResponse<String> plain = this.servers.send(SubmissionServers.UNGUARDED, click);
				HttpResponse<String> guarded = this.servers.send(0, click);
				assertThat(plain.body()).contains("form, again]");
				assertThat(guarded.body()).as("%s", click).isEqualTo(plain.body());
				assertThat(guarded.statusCode()).isEqualTo(plain.statusCode());
			}
		}
	}

	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class })
	@Import(Pages.class)
	static class Application {

		@Bean
		TomcatContextCustomizer errorPage() {
			ErrorPage page = new ErrorPage();
			page.setLocation("/show?both=error");
			return (context) -> context.addErrorPage(page);
		}

	}

	@Controller
	static class Pages {

		private static final String SHOW = "/show?step=2&both=dispatch";

		@RequestMapping("/show")
		public void show(HttpServletRequest request, HttpServletResponse response) throws IOException {
			for (String name : Collections.list(request.getParameterNames()).stream().sorted().toList()) {
				response.getWriter()
					.printf("%s %.50s %.50s %d%n", name, request.getParameter(name),
							List.of(request.getParameterValues(name)),
							Arrays.hashCode(request.getParameterMap().get(name)));
			}
		}

		@PostMapping("/forward")
		@Guarded
		public String forward() {
			return "forward:" + SHOW;
		}

		@PostMapping("/include")
		@Guarded
		public void include(HttpServletRequest request, HttpServletResponse response)
				throws ServletException, IOException {
			request.getRequestDispatcher(SHOW).include(request, response);
			show(request, response);
		}

		@PostMapping("/thrown")
		@Guarded
		public String thrown() {
			throw new IllegalStateException("For the error page");
		}

		@PostMapping("/refused")
		@Guarded
		public void refused(HttpServletResponse response) throws IOException {
			response.sendError(400);
		}

		@PostMapping("/async")
		@Guarded
		public void async(HttpServletRequest request, HttpServletResponse response) throws IOException {
			show(request, response);
			request.startAsync().dispatch(SHOW);
		}

		@PostMapping("/future")
		@Guarded
		public CompletableFuture<String> future() {
			return CompletableFuture.completedFuture("forward:" + SHOW);
		}

		@PostMapping("/late-failure")
		@Guarded
		public CompletableFuture<String> lateFailure() {
			return CompletableFuture.failedFuture(new IllegalStateException("For the error page"));
		}

		@PostMapping("/forward-to-guard")
		public String forwardToGuard() {
			return "forward:/include?from=forward";
		}

		@PostMapping("/include-guard")
		public void includeGuard(HttpServletRequest request, HttpServletResponse response)
				throws ServletException, IOException {
			request.getRequestDispatcher("/include?from=include").include(request, response);
			response.sendError(400);
		}

	}

}
