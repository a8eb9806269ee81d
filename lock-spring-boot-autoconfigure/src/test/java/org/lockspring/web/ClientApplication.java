package org.lockspring.web;

import java.util.List;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;

/** An application with the HTTP clients of whichever Spring Boot is on the class path. */
@EnableAutoConfiguration
final class ClientApplication {

	static final String ALL_CLIENTS = "\\w*(HttpClient|HttpServiceClient\\w*|ClientHttpConnector|RestClient|RestTemplate|WebClient)|Ssl";

	private ClientApplication() {
	}

	/**
	 * @param clients matches the names of their auto-configurations, without that word
	 */
	static SpringApplicationBuilder with(String clients) {
		List<String> others = ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> !name.matches(".*[.](Lock|LockHttp|LockReactive|%s)AutoConfiguration".formatted(clients)))
			.toList();
		return new SpringApplicationBuilder(ClientApplication.class).web(WebApplicationType.NONE)
			.properties("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
					"spring.autoconfigure.exclude=" + String.join(",", others));
	}

}
