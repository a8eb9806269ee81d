package org.lockspring.upgrade;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaAnnotation;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.lockspring.LockMode;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;
import org.springframework.context.annotation.Bean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The names that applications and dashboards use, and that no compiler checks. The
 * released jars provide the expected values, so there is no list to edit.
 */
@Tag("slow")
@Tag("releases")
class ReleasedNamesTests {

	static final List<Release> SINCE_FIRST = Release.since(1);

	static final List<Release> SINCE_SECOND = Release.since(2);

	@ParameterizedTest
	@FieldSource("SINCE_FIRST")
	void propertiesKeepTheirNamesAndDefaults(Release release) throws IOException {
		assertThat(defaults(release.jar())).containsEntry("lock.ttl", "30s");
		Map<String, String> released = new HashMap<>(defaults(release.jar()));
		// Their metadata lacks the default that they inherit from Spring Boot
		String inherited = String.valueOf(new DatabaseInitializationProperties() {

			@Override
			public String getDefaultSchemaLocation() {
				return "";
			}

		}.isContinueOnError());
		released.replaceAll((name, value) -> name.endsWith(".continue-on-error") ? inherited : value);
		assertThat(defaults(Release.CURRENT)).containsAllEntriesOf(released);
	}

	private static Map<String, String> defaults(Path library) throws IOException {
		return JsonMapper.shared()
			.readTree(Release.read(library, "META-INF/spring-configuration-metadata.json"))
			.get("properties")
			.valueStream()
			.collect(Collectors.toMap((property) -> property.get("name").asString(),
					(property) -> property.path("defaultValue").asString("")));
	}

	@ParameterizedTest
	@FieldSource("SINCE_FIRST")
	void autoConfigurationsCanStillBeExcluded(Release release) throws IOException {
		String imports = "META-INF/spring/" + AutoConfiguration.class.getName() + ".imports";
		assertThat(Release.read(Release.CURRENT, imports).lines())
			.containsAll(Release.read(release.jar(), imports).lines().toList());
	}

	/**
	 * Covers the beans of every condition. {@link RollingUpgradeTests} checks the
	 * aliases.
	 */
	@ParameterizedTest
	@FieldSource("SINCE_SECOND")
	void beansKeepTheirNames(Release release) throws IOException {
		Set<String> released = beanNames(release.jar());
		assertThat(released).contains("distributedLockTemplate", "connectionFactoryTransactionManager");
		assertThat(beanNames(Release.CURRENT)).containsAll(released);
	}

	private static Set<String> beanNames(Path library) throws IOException {
		return classes(library,
				(location) -> location.contains("/lockspring/autoconfigure/") || location.contains("/internal/boot4/"))
			.stream()
			.flatMap((type) -> type.getMethods().stream())
			.filter((method) -> method.isAnnotatedWith(Bean.class))
			.flatMap((method) -> {
				JavaAnnotation<?> bean = method.getAnnotationOfType(Bean.class.getName());
				String[] names = (String[]) bean.tryGetExplicitlyDeclaredProperty("name")
					.or(() -> bean.tryGetExplicitlyDeclaredProperty("value"))
					.orElse(new String[0]);
				return (names.length > 0) ? Stream.of(names) : Stream.of(method.getName());
			})
			.collect(Collectors.toSet());
	}

	/** japicmp accepts a constant that is no longer public. */
	@ParameterizedTest
	@FieldSource("SINCE_SECOND")
	void constantsStayPublic(Release release) throws IOException {
		List<String> released = publicFields(release.jar());
		assertThat(released).contains("org.lockspring.core.LockShutdown.PHASE");
		assertThat(publicFields(Release.CURRENT)).containsAll(released);
	}

	private static List<String> publicFields(Path library) throws IOException {
		return classes(library, (location) -> true).stream()
			.filter((type) -> isPublic(type) && !type.getName().startsWith("org.lockspring.internal."))
			.flatMap((type) -> type.getFields().stream())
			.filter((field) -> field.getModifiers().contains(JavaModifier.PUBLIC))
			.map(JavaField::getFullName)
			.toList();
	}

	/** Leave out the dependencies, whose import would take most of the time. */
	private static JavaClasses classes(Path library, ImportOption selection) throws IOException {
		URL url = library.toUri().toURL();
		return ArchConfiguration.withThreadLocalScope((configuration) -> {
			configuration.setResolveMissingDependenciesFromClassPath(false);
			return new ClassFileImporter().withImportOption(selection).importUrl(url);
		});
	}

	private static boolean isPublic(JavaClass type) {
		return type.getModifiers().contains(JavaModifier.PUBLIC)
				&& type.getEnclosingClass().map(ReleasedNamesTests::isPublic).orElse(true);
	}

	@ParameterizedTest
	@FieldSource("SINCE_SECOND")
	@UsesServer({ "redis", "postgresql" })
	void metersAndEndpointsKeepTheirFields(Release release) throws IOException {
		Set<String> released = observe(release, release.jar());
		assertThat(String.join("\n", released)).contains("lock.acquire ", "lock.hold ", "lock.renew ", "handover",
				"unused.token", "locks.runs[].", "heldBy.instance", "longestWait", "unmetAssumptions",
				"assumptions[].remedy");
		assertThat(observe(release, Release.CURRENT)).containsAll(released);
	}

	/** Hold, renew, await and hand over a lock, and return what an operator sees. */
	private static Set<String> observe(Release release, Path library) throws IOException {
		Set<String> seen = new TreeSet<>();
		try (RedisServer redis = RedisServer.start("appendonly no");
				Ledger ledger = new Ledger(release, library,
						LedgerDatabase.postgres()
							.install(release, "spring.data.redis.port=" + redis.port(), "lock.hand-over.max-time=1h",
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
