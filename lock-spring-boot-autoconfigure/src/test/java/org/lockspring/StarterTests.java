package org.lockspring;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class StarterTests {

	private static final Path STARTER = Path.of("..", "lock-spring-boot-starter");

	/**
	 * Spring Boot adapts an application to the libraries that it finds. A Redis client
	 * without a server makes its health DOWN, moves its caches to Redis and has Spring
	 * Data ignore repositories whose entities name no store.
	 */
	@Test
	void starterBringsNoClientOfAStore() throws Exception {
		assertThat(dependencies()).containsExactlyInAnyOrder("lock-spring-boot-autoconfigure", "lock-spring-boot-3",
				"spring-boot-starter", "aspectjweaver");
	}

	@Test
	void gradleGetsTheSameDependenciesAsMaven() throws Exception {
		String metadata = Files.readString(STARTER.resolve("src/main/gradle/module.json"));
		assertThat(find("\"module\": \"([\\w-]+)\"", metadata)).isEqualTo(dependencies());
	}

	private static List<String> dependencies() throws IOException {
		String pom = Files.readString(STARTER.resolve("pom.xml"));
		return find("<artifactId>(.*?)</artifactId>",
				pom.substring(pom.indexOf("<dependencies>"), pom.indexOf("</dependencies>")));
	}

	private static List<String> find(String regex, String text) {
		return Pattern.compile(regex).matcher(text).results().map((result) -> result.group(1)).toList();
	}

}
