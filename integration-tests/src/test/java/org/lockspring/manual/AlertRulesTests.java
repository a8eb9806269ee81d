package org.lockspring.manual;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The alert rules of the manual, as Prometheus evaluates them. The sample's
 * {@code MetricsTests} checks that the library exports the series of the cases.
 */
@Tag("slow")
class AlertRulesTests {

	private static final Path CASES = Path.of("src/test/prometheus/alert-cases.yml");

	@Test
	@UsesServer("promtool")
	void rulesFireOnlyForFaults() throws IOException, InterruptedException {
		Process promtool = new ProcessBuilder(InstalledServer.PROMTOOL.program().toString(), "test", "rules",
				CASES.toString())
			.redirectErrorStream(true)
			.start();
		String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		assertThat(promtool.waitFor()).as(output).isZero();
	}

	@Test
	void everyRuleHasAFaultyCase() throws IOException {
		List<String> rules = Pattern.compile("- alert: (\\w+)")
			.matcher(Files.readString(Path.of("../docs/prometheus-alerts.yml")))
			.results()
			.map((found) -> "alertname: " + found.group(1) + "\n        exp_alerts:\n")
			.toList();
		assertThat(rules).isNotEmpty();
		assertThat(Files.readString(CASES)).contains(rules);
	}

}
