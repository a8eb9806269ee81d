package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.autoconfigure.AutoConfiguration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The names that applications and dashboards use, and that no compiler checks. The
 * release provides the expected values.
 */
@Tag("slow")
@Tag("releases")
class ReleasedNamesTests {

	/** Each has an upgrade step in the changelog. */
	private static final Map<String, String> CHANGED_DEFAULTS = Map.of("lock.fencing.jdbc.terminate-stale-transactions",
			"");

	@AfterAll
	static void endJvms() {
		Ledger.endJvms();
	}

	@Test
	void propertiesKeepTheirNamesAndDefaults() throws IOException {
		Map<String, String> released = defaults(Release.jar());
		assertThat(released).containsEntry("lock.ttl", "30s");
		released.putAll(CHANGED_DEFAULTS);
		assertThat(defaults(Release.CURRENT)).containsAllEntriesOf(released);
	}

	private static Map<String, String> defaults(Path library) throws IOException {
		return JsonMapper.shared()
			.readTree(Release.read(library, "META-INF/spring-configuration-metadata.json"))
			.get("properties")
			.valueStream()
			.filter((property) -> !property.has("deprecation"))
			.collect(Collectors.toMap((property) -> property.get("name").asString(),
					(property) -> property.path("defaultValue").asString(""), (first, second) -> first, TreeMap::new));
	}

	@Test
	void documentedAutoConfigurationsCanStillBeExcluded() throws IOException {
		String imports = "META-INF/spring/" + AutoConfiguration.class.getName() + ".imports";
		List<String> documented = Release.read(Release.jar(), imports)
			.lines()
			.filter(Release.lines("api-types")::contains)
			.toList();
		assertThat(documented).isNotEmpty();
		assertThat(Release.read(Release.CURRENT, imports).lines()).containsAll(documented);
	}

	@Test
	@UsesServer({ "redis", "postgresql" })
	void metersAndEndpointsKeepTheirFields() throws IOException {
		Set<String> released = observe(Release.jar());
		assertThat(String.join("\n", released)).contains("lock.acquire ", "lock.hold ", "lock.renew ", "handover",
				"unused.token", "locks.runs[].", "heldBy.instance", "longestWait", "unmetAssumptions",
				"assumptions[].remedy");
		assertThat(observe(Release.CURRENT)).containsAll(released);
	}

	/** Hold, renew, await and hand over a lock, and return what an operator sees. */
	private static Set<String> observe(Path library) throws IOException {
		Set<String> seen = new TreeSet<>();
		try (RedisServer redis = RedisServer.start("appendonly no");
				Ledger ledger = new Ledger(library,
						LedgerDatabase.postgres()
							.install("spring.data.redis.port=" + redis.port(), "lock.hand-over.max-time=1h",
									"lock.fencing.claim-on-acquire=false",
									"management.endpoints.web.exposure.include=health,locks",
									"management.endpoint.health.show-details=always"))) {
			assertThat(ledger.get("/once/duration?id=1")).isEqualTo("done");
			assertThat(ledger.get("/ignore-token")).isEqualTo("ignored");
			ledger.hold("k", LockMode.CORRECTNESS);
			assertThat(ledger.get("/keep")).isEqualTo("kept");
			await().untilAsserted(() -> assertThat(ledger.get("/meters")).contains("lock.renew TIMER"));
			ledger.assertBusy("k", LockMode.CORRECTNESS);
			CompletableFuture<Long> waiter = CompletableFuture
				.supplyAsync(() -> ledger.hold("k", LockMode.CORRECTNESS));
			await().untilAsserted(
					() -> assertThat(ledger.get("/actuator/health/lock")).contains("longestWait", "unmetAssumptions"));
			for (String path : List.of("health/lock", "locks", "locks/k", "locks/assumptions")) {
				addFields(seen, path, JsonMapper.shared().readTree(ledger.get("/actuator/" + path)));
			}
			ledger.release("k");
			waiter.join();
			ledger.release("k");
			ledger.get("/meters").lines().forEach(seen::add);
		}
		return seen;
	}

	private static void addFields(Set<String> fields, String path, JsonNode node) {
		fields.add(path);
		if (node.isArray()) {
			node.forEach((element) -> addFields(fields, path + "[]", element));
		}
		else if (node.isObject()) {
			node.forEachEntry((name, value) -> addFields(fields, path + "." + name, value));
		}
		else if (!node.isNull()) {
			fields.add(path + " " + node.getNodeType());
		}
	}

}
