package org.lockspring.web;

import java.io.InputStream;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import jakarta.persistence.Entity;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;
import reactor.core.publisher.Mono;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.servlet.autoconfigure.MultipartAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.ui.Model;
import org.springframework.validation.BindingResult;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RequestPart;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.multipart.MultipartFile;
import org.springframework.web.servlet.mvc.support.RedirectAttributes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

@Tag("extended")
class MvcDuplicatesTests extends DuplicatesContract {

	@Override
	WebApplicationType type() {
		return WebApplicationType.SERVLET;
	}

	@Override
	Class<?> application() {
		return Application.class;
	}

	@Test
	void uploadsAreComparedByNameAndContent() {
		for (String path : List.of("/files", "/parts", "/form")) {
			assertDifferent(upload(path, "a.txt", "one"), upload(path, "a.txt", "two"), upload(path, "b.txt", "two"));
			assertThat(status(0, upload(path, "a.txt", "one"))).as("with another boundary").isEqualTo(409);
		}
		assertThat(send(0, upload("/files", "a.txt", "still there")).body()).isEqualTo("still there");
	}

	private static Request upload(String path, String name, String content) {
		UUID boundary = UUID.randomUUID();
		return post(path, "multipart/form-data; boundary=" + boundary,
				String.join("\r\n", "--" + boundary,
						"Content-Disposition: form-data; name=\"file\"; filename=\"" + name + "\"", "", content,
						"--" + boundary + "--", ""));
	}

	@Test
	void loadedEntityStandsForItsForm() {
		assertDifferent(post("/pets", FORM, "age=1"), post("/pets", FORM, "age=2"));
	}

	@Test
	void formWithErrorsCanBeSentAgain() {
		assertRepeatable(post("/pets", FORM, "age=old"), 200);
	}

	@Test
	void objectsThatReferToEachOtherAreCompared() {
		assertDifferent(post("/families", FORM, "child=a"), post("/families", FORM, "child=b"));
	}

	@Test
	void futuresAndMonosCountWhenTheyComplete() {
		for (String path : List.of("/future", "/mono")) {
			assertRepeatable(post(path + "?how=returned"), 400);
			assertRepeatable(post(path + "?how=thrown"), 503);
			assertDifferent(post(path + "?how=well"), post(path + "?how=well").with("Login", "ann"));
		}
	}

	@Test
	void streamStopsTheApplication() {
		assertThatException().isThrownBy(() -> builder().sources(Streaming.class).run().close())
			.withStackTraceContaining("cannot compare a stream");
	}

	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
			MultipartAutoConfiguration.class })
	@Import({ Orders.class, Carts.class, Pets.class })
	static class Application {

		@Bean
		Filter login() {
			return (request, response, chain) -> chain
				.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {

					@Override
					public Principal getUserPrincipal() {
						String name = getHeader("Login");
						return (name != null) ? () -> name : null;
					}

				}, response);
		}

	}

	@RestController
	static class Orders {

		private final Latch latch;

		Orders(Latch latch) {
			this.latch = latch;
		}

		@PostMapping("/orders")
		@RejectDuplicates(within = "1h")
		public void place(@RequestBody Order order, HttpSession session, Principal user, Locale locale, Model model,
				RedirectAttributes redirect) {
		}

		@PostMapping("/entity")
		@RejectDuplicates(within = "1h")
		public void entity(HttpEntity<Order> order, HttpServletRequest request) {
		}

		@PostMapping("/form")
		@RejectDuplicates(within = "1h")
		public void form(HttpServletRequest request, HttpServletResponse response) {
		}

		@PostMapping("/likes/{id}")
		@RejectDuplicates(within = "1h")
		public void like(@PathVariable String id) {
		}

		@PostMapping("/votes")
		@RejectDuplicates(within = "1h")
		public void vote() {
		}

		@PostMapping("/files")
		@RejectDuplicates(within = "1h")
		public byte[] upload(@RequestParam MultipartFile file) throws Exception {
			return file.getBytes();
		}

		@PostMapping("/parts")
		@RejectDuplicates(within = "1h")
		public void part(@RequestPart Part file) {
		}

		@PostMapping("/families")
		@RejectDuplicates(within = "1h")
		public void family(@ModelAttribute Family family) {
		}

		@PostMapping("/answer")
		@RejectDuplicates(within = "1h")
		public ResponseEntity<Void> now(String how) {
			return answer(how);
		}

		@PostMapping("/future")
		@RejectDuplicates(within = "1h")
		public CompletableFuture<ResponseEntity<Void>> future(String how) {
			return CompletableFuture.supplyAsync(() -> answer(how));
		}

		@PostMapping("/mono")
		@RejectDuplicates(within = "1h")
		public Mono<ResponseEntity<Void>> mono(String how) {
			return Mono.fromFuture(() -> CompletableFuture.supplyAsync(() -> answer(how)));
		}

		@PostMapping("/status")
		@RejectDuplicates(within = "1h")
		public void status(HttpServletResponse response) {
			response.setStatus(402);
		}

		@PostMapping("/slow")
		@RejectDuplicates(within = "10ms")
		public String slow() {
			return this.latch.pass().join();
		}

	}

	@RestController
	@DistributedLock("carts")
	static class Carts {

		@PostMapping("/carts")
		@RejectDuplicates(within = "1h", user = "#user", key = "#cart")
		public String checkOut(String user, String cart, String note) {
			return CurrentLock.lease().key();
		}

	}

	@RestController
	static class Pets {

		private static final AtomicInteger versions = new AtomicInteger();

		@ModelAttribute
		public Pet load() {
			Pet pet = new Pet();
			pet.version = versions.incrementAndGet();
			return pet;
		}

		@PostMapping("/pets")
		@RejectDuplicates(within = "1h")
		public void update(@ModelAttribute Pet pet, BindingResult errors) {
		}

	}

	@Entity
	static class Pet {

		int version;

		int age;

		public void setAge(int age) {
			this.age = age;
		}

	}

	static class Family {

		final List<Child> children = new ArrayList<>();

		public void setChild(String name) {
			this.children.add(new Child(this, name));
		}

	}

	record Child(Family family, String name) {
	}

	static class Streaming {

		@RejectDuplicates
		public void read(InputStream body) {
		}

	}

}
