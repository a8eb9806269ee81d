package org.lockspring.autoconfigure.internal.check;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.ReportedMistakes;
import org.lockspring.core.LockSettings;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LockMistakes;

import org.springframework.aot.AotDetector;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/** Names and values of properties that silently remove the protection. */
@Tag("extended")
class PropertyMistakeTests {

	private ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LocalLockAutoConfiguration.class))
		.withBean(MemoryLockBackend.class);

	private ApplicationContextRunner with(PropertySource<?> source) {
		return this.runner.withInitializer((context) -> {
			context.getEnvironment().getPropertySources().addFirst(source);
			ConfigurationPropertySources.attach(context.getEnvironment());
		});
	}

	/** Return all errors. With the default settings, one failed start lists them. */
	private List<String> reports(PropertySource<?> source) {
		List<String> reports = new ArrayList<>();
		with(source).withPropertyValues("lock.on-mistake=warn")
			.run((context) -> reports.addAll(ReportedMistakes.of(context)));
		if (!reports.isEmpty()) {
			with(source).run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll(reports.stream()
					.flatMap((report) -> Stream.of(report.split("\\. ", 2)))
					.toArray(String[]::new)));
		}
		return reports;
	}

	private static PropertySource<?> file(String... lines) throws IOException {
		return new PropertiesPropertySourceLoader()
			.load("file", new ByteArrayResource(String.join("\n", lines).getBytes(UTF_8)))
			.get(0);
	}

	private List<String> reports(String... lines) {
		return reports(source(lines));
	}

	/** Names in upper case are environment variables. */
	private static PropertySource<?> source(String... lines) {
		Map<String, Object> values = new HashMap<>();
		for (String line : lines) {
			values.put(line.substring(0, line.indexOf('=')), line.substring(line.indexOf('=') + 1));
		}
		return Character.isUpperCase(lines[0].charAt(0))
				? new SystemEnvironmentPropertySource("test-systemEnvironment", values)
				: new MapPropertySource("file", values);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			lock.corectness.backend=jdbc          | lock.correctness.backend
			lock.correctness.bakcend=jdbc         | lock.correctness.backend
			lock.backend=jdbc                     | lock.correctness.backend or lock.efficiency.backend
			lock.redlock.node=redis://a           | lock.redlock.nodes
			lock.redlock.node[1]=redis://a        | lock.redlock.nodes
			lock.redis.nodes=redis://a            | lock.redlock.nodes
			lock.endpoints=http://a               | lock.etcd.endpoints
			lock.etcd.username=me                 | lock.etcd.user
			lock.zookeeper.connection-string=a:1  | lock.zookeeper.connect-string
			lock.tll=5s                           | lock.ttl
			lock.on-mistak=fail                   | lock.on-mistake
			lock.name-spaces=orders               | lock.namespace
			lock.wait.time=5s                     | lock.wait-time
			lock.max-hold=2h                      | lock.renewal.max-hold
			lock.correctness.ttl=5s               | lock.ttl
			lock.claim-on-acquire=true            | lock.fencing.claim-on-acquire
			lock.jdbc.data-source=main            | lock.fencing.jdbc.data-source
			lock.fencing.hosts=ledger             | lock.fencing.http.hosts
			lock.lock.ttl=5s                      | lock.ttl
			locks.namespace=orders                | lock.namespace
			spring.lock.correctness.backend=jdbc  | lock.correctness.backend
			lock_ttl=5s                           | lock.ttl
			LOCK_BACKEND=jdbc                     | LOCK_CORRECTNESS_BACKEND or LOCK_EFFICIENCY_BACKEND
			LOCK_CORECTNESS_BACKEND=jdbc          | LOCK_CORRECTNESS_BACKEND
			LOCK_REDLOCK_NODE_0=redis://a         | LOCK_REDLOCK_NODES
			LOCK_MAX_HOLD=2h                      | LOCK_RENEWAL_MAXHOLD
			LOCK_NAME_SPACE=orders                | LOCK_NAMESPACE
			""")
	void unknownNameIsCorrected(String line, String corrected) {
		assertThat(reports(line)).singleElement().asString().contains("no such property", "Write " + corrected + ". ");
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.report.ttl=5", "lock.timeout=5s", "lock.prefix=x", "lock.mode=exclusive",
			"lock.backend=consul", "lock.redis.host=a", "lock.key=k", "lock.jobs.enabled=true", "lock.name=x",
			"lock=on", "lock[0]=a", "clock.ttl=5s", "app.lock.ttl=5s", "lock.waitTime=5s", "lock.wait_time=5s",
			"lock.redis=", "lock.fencing.http.hosts[0]=a", "lock.fencing.jdbc.enabled=false", "lock.jpa.refresh=false",
			"lock.tables.initialize=never", "lock.intended.unknown-property[0]=x", "LOCK_TEST_SERVERS=/srv",
			"LOCK_FILE=/run/a", "LOCK_TTY=tty1", "LOCK_TIMEOUT=5", "LOCK_USER=me", "LOCK_ETCD_PORT=tcp://a:1",
			"LOCK_ETCD_PASSWORD_FILE=/a", "LOCK_WAIT_TIME=5s", "LOCK_WAITTIME=5s", "LOCK_HAND_OVER_MAX_TIME=5ms",
			"LOCK_FENCING_HTTP_HOSTS_0=a", "LOCK_FENCING_HTTP_HOSTS_0_=a" })
	void validOrForeignNameIsNotReported(String line) {
		assumeFalse(line.endsWith("=") && SpringBootVersion.getVersion().startsWith("3."),
				"its binder refuses an empty group");
		assertThat(reports(line)).isEmpty();
	}

	@Test
	void everyPropertyIsKnownInEverySpelling() {
		List<KnownProperty> known = KnownProperty.all();
		assertThat(known).hasSizeGreaterThan(50);
		Map<String, Object> file = new HashMap<>();
		Map<String, Object> variables = new HashMap<>();
		known.stream().map((property) -> property.name().toString()).forEach((name) -> {
			List.of(name, name.replace('-', '_'), name.replace("-", "")).forEach((each) -> file.put(each, "1"));
			String variable = name.toUpperCase(Locale.ROOT).replace('.', '_');
			List.of(variable.replace('-', '_'), variable.replace("-", "")).forEach((each) -> variables.put(each, "1"));
		});
		StandardEnvironment environment = new StandardEnvironment();
		environment.getPropertySources().addFirst(new MapPropertySource("file", file));
		environment.getPropertySources()
			.addFirst(new SystemEnvironmentPropertySource("all-systemEnvironment", variables));
		LockMistakes mistakes = LockMistakes.warning();
		Mistakes refusals = new Mistakes();
		new PropertyNameCheck(known, environment,
				() -> new UsedProperties(new DefaultListableBeanFactory(), environment, known))
			.check(mistakes.reporter(), refusals);
		refusals.finish();
		assertThat(mistakes.list()).isEmpty();
	}

	@Test
	void nameInAFileThatNobodyReadsIsRefused() throws IOException {
		assertThat(reports(file("lock.store=jdbc"))).singleElement()
			.asString()
			.contains("lock.store: there is no such", "write lock.correctness.backend or lock.efficiency.backend");
		assertThat(reports(file("lock.report.colour=red"))).singleElement().asString().contains("Remove it");
		assertThat(reports(file("lock.report.colour=red", "app.colour=${lock.report.colour}", "lock.jobs=",
				"lock.intended.former-id=*", "locker.size=3", "app.lock.store=jdbc")))
			.isEmpty();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
			`orders `           | blanks or quotes | orders
			"orders"            | blanks or quotes | orders
			or\\u200bders       | blanks or quotes | orders
			`orders # the shop` | a comment        | orders
			b\u00fccher         | garbled accents  | b\\u00fccher
			""")
	void flawedNamespaceIsRefusedAndEitherRemedyStarts(String typed, String flaw, String meant) throws IOException {
		String line = "lock.namespace=" + typed;
		String declaration = "lock.intended.suspect-value=lock.namespace";

		assertThat(reports(file(line))).singleElement()
			.asString()
			.contains(flaw, "Write lock.namespace=" + meant + ". ", "all instances stopped",
					"forgets the finished runs")
			.endsWith(declaration);
		with(file("lock.namespace=" + meant)).run((context) -> assertThat(context).hasNotFailed());
		with(file(line, declaration)).run((context) -> assertThat(context.getBean(LockSettings.class).namespace())
			.isEqualTo(file(line).getProperty("lock.namespace")));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
			spring.application.name=@project.name@ | spring.application.name: the placeholder '@project.name@'
			lock.namespace=@project.name@          | lock.namespace: the placeholder '@project.name@'
			lock.instance-name=${UNDEFINED_HOST}   | '${UNDEFINED_HOST}' is not resolved
			spring.application.name=               | the namespace 'application'
			spring.application.name="orders"       | blanks or quotes
			lock.correctness.backend=              | whichever store is available
			lock.tables.schema=                    | the connection's schema
			lock.fencing.jdbc.data-source=         | the primary DataSource
			""")
	void valueThatMayBeRightStartsWithAWarning(String line, String text) {
		with(source(line)).run((context) -> assertThat(LockMistakes.of(context).listWithSuspected()).singleElement()
			.satisfies((warning) -> assertThat(warning.statement()).contains(text)));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.enable=false", "locks.enabled=false", "lock.etcd.ssl.enabled=true",
			"lock.on-mistak=warn", "lock.level=warn", "lock.backend=memory", "lock.store=memory",
			"lock.on-unavailable=run", "lock.claim-on-acquire=off", "lock.claim-on-acquire=${CLAIM}",
			"lock.fencing.enabled=false", "lock.redlock.bootstrp=true", "lock.unmet-assumptions=ignore" })
	void settingThatWeakensTheLocksIsNotSuggested(String line) throws IOException {
		assertThat(reports(file(line))).singleElement()
			.asString()
			.contains("ignore it. Remove it, or correct its name. If");
	}

	@ParameterizedTest
	@CsvSource({ "redis, choose the store", "redlock, choose the store", "jdbc, choose the store",
			"etcd, choose the store", "zookeeper, choose the store", "mongodb, choose the store",
			"redisson, lock.redisson.names", "shedlock, LockProvider" })
	void switchOfAStoreIsAnsweredWithTheRealChoice(String group, String advice) throws IOException {
		assertThat(reports(file("lock." + group + ".enabled=false"))).singleElement()
			.asString()
			.contains("Remove it. ", advice)
			.doesNotContain(" lock.enabled", "fencing");
	}

	@Test
	void unitIsNotAdvisedForANameThatTheApplicationReads() {
		ApplicationContextRunner plain = this.runner;
		for (Class<?> reader : List.of(Injected.class, Bound.class)) {
			this.runner = plain.withBean(reader);
			assertThat(reports("lock.ttl=100")).singleElement()
				.asString()
				.contains("Both the application and the locks read this name")
				.doesNotContain("100ms");
			assertThat(reports("lock.wait-time=100")).singleElement().asString().contains("Write \"100ms\"");
		}
	}

	@Test
	void zeroAndNegativeValuesAreRefusedUnlessTheyAreDocumented() {
		List<String> valid = List.of("lock.wait-time=0", "lock.assumptions.interval=0",
				"lock.leader.first-election-timeout=0", "lock.annotation.order=0", "lock.annotation.order=-1");
		List<KnownProperty> numbers = KnownProperty.all()
			.stream()
			.filter((property) -> property.type().matches("java.(time.*|lang.(Integer|Long|Double))"))
			.toList();
		assertThat(numbers).hasSizeGreaterThan(20);
		for (KnownProperty property : numbers) {
			for (String value : List.of("0", property.isDuration() ? "-1s" : "-1")) {
				String line = property.name() + "=" + value;
				withStoreOf(line).withPropertyValues(line).run((context) -> {
					if (valid.contains(line)) {
						assertThat(context).as(line).hasNotFailed();
					}
					else {
						assertThat(context).as(line).getFailure().hasStackTraceContaining(property.name().toString());
					}
				});
			}
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			lock.namespace: 007          | 007   | 7
			lock.namespace: 1.10 # stage | 1.10  | 1.1
			lock.namespace: no           | no    | false
			lock.namespace: &name 1_000  | 1_000 | 1000
			lock: {namespace: 0x1F}      | 0x1F  | 31
			""")
	void namespaceThatYamlChangesIsRefusedAndEitherRemedyStarts(String line, String typed, String read)
			throws IOException {
		assertThat(reports(yaml("app: shop\n" + line))).singleElement()
			.asString()
			.contains("Write lock.namespace: \"" + typed + "\". ",
					"To keep the present name, write lock.namespace: \"" + read + "\"");
		for (String name : List.of(typed, read)) {
			with(yaml("lock.namespace: \"" + name + "\""))
				.run((context) -> assertThat(context.getBean(LockSettings.class).namespace()).isEqualTo(name));
		}
	}

	@Test
	void valueThatYamlKeepsOrThatIsOverriddenStarts() throws IOException {
		assertThat(reports(yaml("lock.namespace: 2024"))).isEmpty();
		assertThat(reports(yaml("lock:\r\n  namespace: true\r\n"))).isEmpty();
		this.runner = with(yaml("lock.namespace: 007"));
		assertThat(reports("LOCK_NAMESPACE=007")).isEmpty();
	}

	@Test
	void prefixWithAValueIsRefusedUnlessTheApplicationReadsIt() throws IOException {
		assertThat(reports(yaml("lock: false"))).singleElement()
			.asString()
			.startsWith("lock: there is no such property")
			.doesNotContain("lock.enabled");
		assertThat(reports(yaml("lock: false\napp.locking: ${lock}"))).isEmpty();
		assertThat(reports(yaml("lock:"))).isEmpty();
	}

	/** The store's own constructor sees the value before the check does. */
	private ApplicationContextRunner withStoreOf(String line) {
		String group = line.split("[.=]", -1)[1];
		ApplicationContextRunner named = this.runner.withPropertyValues("lock.efficiency.backend=" + group,
				"lock.correctness.backend=" + group);
		ApplicationContextRunner database = this.runner
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					DataSourceTransactionManagerAutoConfiguration.class, LockFencingAutoConfiguration.class));
		return switch (group) {
			case "redis" ->
				named.withBean(LettuceConnectionFactory.class, () -> new LettuceConnectionFactory("localhost", 1));
			case "redlock" -> named
				.withPropertyValues("lock.redlock.nodes=redis://localhost:1,redis://localhost:2,redis://localhost:3");
			case "etcd" -> named.withPropertyValues("lock.etcd.endpoints=http://localhost:1");
			case "zookeeper" -> named.withPropertyValues("lock.zookeeper.connect-string=localhost:1");
			case "mongodb" -> named.withBean(MongoDatabaseFactory.class,
					() -> new SimpleMongoClientDatabaseFactory("mongodb://localhost:1/none"));
			case "jdbc" -> named.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class));
			case "fencing", "once" -> database;
			default -> this.runner;
		};
	}

	private static PropertySource<?> yaml(String text) throws IOException {
		return new YamlPropertySourceLoader().load("yaml", new ByteArrayResource(text.getBytes(UTF_8))).get(0);
	}

	@Test
	void commandLineIsChecked() {
		assertThat(reports(new SimpleCommandLinePropertySource("--lock.eficiency.backend=redis"))).singleElement()
			.asString()
			.startsWith("lock.eficiency.backend: ");
	}

	@Test
	void yamlIsChecked() throws Exception {
		assertThat(reports(new YamlPropertySourceLoader().load("yaml", new ByteArrayResource("""
				lock:
				  ttl: 30
				  fencing.http.hosts: []
				  zookeeper:
				    connect-string:
				      - a:2181
				      - b:2181
				""".getBytes(UTF_8))).get(0))).satisfiesExactly(
				(report) -> assertThat(report).startsWith("lock.zookeeper.connect-string: it takes one value"),
				(report) -> assertThat(report).startsWith("lock.ttl: \"30\" has no unit"));
	}

	@Test
	void namesThatTheApplicationUsesAreNotReported() {
		String[] lines = { "lock.backend=redis", "lock.max-hold=2h", "lock.jdbc.ttl=5s", "lock.enable=false",
				"lock.nodes[0]=a", "lock.endpoints=a", "lock.redlock.node=a", "lock.redlocks.nodes=a", "lock.tll=5s",
				"app.time=${lock.tll}" };
		assertThat(reports(lines)).hasSize(8);
		this.runner = this.runner.withUserConfiguration(Application.class);
		assertThat(reports(lines)).singleElement().asString().startsWith("lock.redlock.node: ");
	}

	@Test
	void variableThatAPlaceholderReadsIsNotReported() {
		this.runner = this.runner.withPropertyValues("lock.efficiency.backend=${LOCK_BACKEND}");
		assertThat(reports("LOCK_BACKEND=memory")).isEmpty();
	}

	@Test
	void namesAreNotCheckedAfterAotProcessing() {
		this.runner = this.runner.withBean("afterConfiguration", BeanFactoryPostProcessor.class,
				() -> (beanFactory) -> SpringProperties.setFlag(AotDetector.AOT_ENABLED));
		try {
			assertThat(reports("lock.backend=jdbc", "lock.ttl=30")).singleElement().asString().startsWith("lock.ttl: ");
		}
		finally {
			SpringProperties.setProperty(AotDetector.AOT_ENABLED, null);
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
			lock.ttl=30                           | means 30 milliseconds. Write "30ms" for milliseconds, or "30s" for
			lock.ttl=1200                         | or "1200s"
			lock.ttl=30000                        | Write "30000ms"
			lock.redlock.node-timeout=50          | Write "50ms"
			LOCK_WAIT_TIME=5                      | lock.wait-time: "5" has no unit
			lock.ttl=${UNDEFINED_TTL:3600}        | Write "3600ms"
			lock.once.retention=90000             | Write "90000ms" for milliseconds, or "90000d"
			lock.once.retention=3M                | minutes, not months. Write "90d" for months, or "3m"
			lock.namespace=${UNDEFINED_APP}       | '${UNDEFINED_APP}' is not resolved
			lock.namespace=shop-$(STAGE)          | '$(STAGE)' is not resolved
			lock.fencing.http.hosts=a,${UNDEFINED} | '${UNDEFINED}' is not resolved
			lock.namespace=${UNDEFINED_APP:}      | To keep the present name, write lock.namespace=application
			""")
	void misreadValueIsReported(String line, String text) {
		assertThat(reports(line)).singleElement().asString().contains(text);
	}

	@Test
	void unresolvedApplicationNameStopsTheApplication() {
		this.runner.withPropertyValues("spring.application.name=${UNDEFINED_APP}")
			.run((context) -> assertThat(context).getFailure().rootCause().hasMessageContaining("UNDEFINED_APP"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.wait-time=0", "lock.ttl=30ms", "lock.ttl=PT1M", "lock.ttl=1M", "lock.ttl=",
			"lock.once.retention=90m", "lock.namespace=${UNDEFINED_APP:orders}", "lock.namespace=my shop",
			"lock.namespace=b\u00fccher", "lock.namespace=c#", "lock.etcd.password=a${b}", "lock.etcd.user=",
			"lock.etcd.ssl.bundle=", "spring.application.name=orders" })
	void valueThatMeansWhatItSaysIsNotReported(String line) {
		assertThat(reports(line)).isEmpty();
	}

	@Test
	void applicationNameIsNotCheckedBesideANamespace() {
		assertThat(reports("lock.namespace=orders", "spring.application.name=@project.name@")).isEmpty();
	}

	@Test
	void localDevelopmentNeedsNoVariables() {
		assertThat(reports("lock.enabled=false", "lock.namespace=${UNDEFINED_APP}", "lock.correctness.backend="))
			.isEmpty();
	}

	@Test
	void intentionCanBeStated() {
		assertThat(reports("lock.backend=jdbc", "lock.namespace=${UNDEFINED_APP}", "lock.tll=5s",
				"lock.intended.unknown-property=other, lock.backend,", "lock.intended.suspect-value=lock.namespace"))
			.singleElement()
			.asString()
			.startsWith("lock.tll: ");
		assertThat(reports("lock.redlock.node=a", "lock.intended.unknown-property=lock.redlock*")).isEmpty();
		assertThat(reports("LOCK_MAX_HOLD=2h", "LOCK_INTENDED_UNKNOWNPROPERTY=LOCK_MAX_HOLD")).isEmpty();
	}

	@Configuration(proxyBeanMethods = false)
	static class Application {

		@Bean
		Reports reports(@Value("${lock.backend}") String backend) {
			return new Reports();
		}

		@Bean
		@ConditionalOnProperty(prefix = "lock", name = "enable")
		String absent() {
			return "";
		}

		@Bean
		@Lazy
		@ConfigurationProperties("lock")
		Shared shared() {
			return new Shared();
		}

		@Bean
		@Lazy
		@ConfigurationProperties("lock.redlocks")
		Shared own() {
			return new Shared();
		}

	}

	static class Reports {

		@Value("${lock.max-hold:1h}")
		String maxHold;

		@DistributedLock(key = "report", ttl = "${lock.jdbc.ttl}")
		public void write() {
		}

	}

	static class Injected {

		@Value("${lock.ttl:1}")
		long ttl;

	}

	@ConfigurationProperties("lock")
	static class Bound {

		long ttl;

	}

	static class Shared {

		List<String> nodes;

		String endpoints;

	}

}
