package org.lockspring.sample;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;

class ComposeFileTests {

	@Test
	void portsArePublishedOnlyOnLoopback() throws IOException {
		Object yaml = new Yaml().load(Files.readString(Path.of("../compose.yaml")));
		JsonNode compose = JsonMapper.shared().valueToTree(yaml);
		assertThat(compose.findValues("ports").stream().flatMap(JsonNode::valueStream).map(JsonNode::asString))
			.isNotEmpty()
			.allMatch((port) -> port.startsWith("127.0.0.1:"));
	}

}
