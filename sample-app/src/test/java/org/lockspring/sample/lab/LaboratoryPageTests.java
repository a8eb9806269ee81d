package org.lockspring.sample.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.sample.embedded.FreePort;
import org.openqa.selenium.Keys;
import org.openqa.selenium.NoSuchElementException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Runs every experiment in a real browser. {@code -Dlaboratory.pictures=../docs/images}
 * replaces the pictures of the documentation.
 */
@Tag("slow")
@Tag("browser")
@EnabledIf(value = "org.lockspring.sample.lab.Browser#isInstalledOrRequired",
		disabledReason = "no chromedriver is installed")
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT, properties = "ledger.interest-cron=-")
class LaboratoryPageTests {

	private static final Path PICTURES = Path.of(System.getProperty("laboratory.pictures", "target/pictures"));

	private static final Duration PATIENCE = Duration.ofMinutes(2);

	private static final String ENDLESS = "endless";

	@TempDir
	private static Path directory;

	private static Browser browser;

	private static RestClient client;

	@Autowired
	private List<Experiment> experiments;

	@Autowired
	private Laboratory laboratory;

	@Autowired
	private JdbcClient jdbc;

	@DynamicPropertySource
	static void useServersOfItsOwn(DynamicPropertyRegistry registry) {
		int port = FreePort.find();
		registry.add("ledger.embedded-redis-port", () -> port);
		registry.add("spring.datasource.url", () -> "jdbc:h2:file:%s/ledger;AUTO_SERVER=TRUE".formatted(directory));
	}

	@BeforeAll
	static void openPage(@LocalServerPort int port, @Autowired JdbcClient jdbc) {
		StoredBalances.record(jdbc);
		client = RestClient.create("http://localhost:" + port);
		browser = new Browser();
		browser.imitate(1280, "light");
		browser.open("http://localhost:" + port);
		await().atMost(PATIENCE).until(() -> !browser.texts("#pauses .experiment").isEmpty());
	}

	@AfterEach
	void stopTheRun() {
		this.laboratory.close();
		await().atMost(PATIENCE).until(() -> browser.texts(".experiment.running").isEmpty());
	}

	@AfterAll
	static void closeBrowser() {
		if (browser != null) {
			browser.close();
		}
	}

	/**
	 * The page keeps the results, so that one run of each experiment is enough for all
	 * devices.
	 */
	@TestFactory
	Stream<DynamicTest> everyExperimentOnEveryDevice() {
		return Stream.of(
				this.experiments.stream()
					.filter((experiment) -> experiment.unavailable() == null && !experiment.id().equals(ENDLESS))
					.map((experiment) -> DynamicTest.dynamicTest(experiment.id(), () -> runAndCheck(experiment))),
				Stream.of(1280, 360)
					.flatMap((width) -> Stream.of("light", "dark")
						.map((theme) -> DynamicTest.dynamicTest(width + " pixels, " + theme,
								() -> checkAppearance(width, theme)))),
				Stream.of(DynamicTest.dynamicTest("ends of the orphaned locks", this::checkOrphanedLocks),
						DynamicTest.dynamicTest("rates of the chart", this::checkRates),
						DynamicTest.dynamicTest("keyboard", this::checkKeyboard),
						DynamicTest.dynamicTest("pictures", this::takePictures)))
			.flatMap((tests) -> tests);
	}

	private void runAndCheck(Experiment experiment) {
		// Runs that another test has stopped may have stored something
		StoredBalances.take(this.jdbc);
		String article = "#" + experiment.id() + " ";
		browser.click(article + "button");
		await().atMost(PATIENCE).until(() -> browser.isVisible(article + ".verdict"));
		List<JsonNode> events = events(browser.attribute("#" + experiment.id(), "data-run"));
		JsonNode verdict = events.remove(events.size() - 1);
		String outcome = verdict.get("outcome").asString();
		assertThat(outcome).as(verdict.toString())
			.isEqualTo(experiment.id().equals("pause-efficiency") ? "damage" : "safe");
		assertThat(browser.texts(article + ".verdict." + outcome + " > p"))
			.containsExactly(verdict.get("text").asString());
		List<String> texts = events.stream()
			.filter((event) -> !List.of("lanes", "progress").contains(event.get("kind").asString()))
			.map((event) -> event.get("text").asString())
			.toList();
		assertThat(browser.texts(article + ".events td:nth-child(3)")).containsExactlyInAnyOrderElementsOf(texts);
		assertThat(browser.texts(article + ".timeline .event")).hasSameSizeAs(texts);
		assertThat(findNonNumbers(events.get(0).get("lanes").toString(), events.toString())).isEmpty();
		assertThat(browser.texts(article + "code")).singleElement()
			.asString()
			.isEqualToIgnoringWhitespace(experiment.code());
		// A transaction that holds a lock keeps the token in the row that it locks
		String tokens = experiment.id().equals("transaction") ? "lock_entry" : "lock_fence";
		checkWithDatabase(events, tokens, browser.texts(article + ".verdict dd"));
		if (experiment.id().equals("pause-efficiency")) {
			checkThatMoneyIsLost(events, verdict);
		}
		if (experiment.id().equals("pause-correctness")) {
			checkThatNoMoneyIsLost(events, verdict);
		}
	}

	private static void checkThatMoneyIsLost(List<JsonNode> events, JsonNode verdict) {
		assertThat(kinds(events, "worker-1")).containsSubsequence("acquired", "read", "paused", "resumed", "lost");
		assertThat(kinds(events, "worker-2")).containsSubsequence("waiting", "acquired", "read", "released");
		assertThat(kinds(events, "resource")).containsExactly("write-accepted", "write-accepted");
		assertThat(facts(verdict)).contains("Money expected: 200", "Money found: 150");
	}

	private static void checkThatNoMoneyIsLost(List<JsonNode> events, JsonNode verdict) {
		assertThat(kinds(events, "store")).containsExactly("expired");
		assertThat(kinds(events, "resource")).containsExactly("write-accepted", "write-refused", "write-accepted");
		assertThat(events.stream().filter((event) -> event.get("kind").asString().equals("acquired")))
			.extracting((event) -> event.get("token").asLong())
			.hasSize(3)
			.isSorted()
			.doesNotHaveDuplicates();
		assertThat(facts(verdict)).contains("Money expected: 200", "Money found: 200");
	}

	private static List<String> kinds(List<JsonNode> events, String lane) {
		return events.stream()
			.filter((event) -> lane.equals(event.path("lane").asString("")))
			.map((event) -> event.get("kind").asString())
			.toList();
	}

	private static Stream<String> facts(JsonNode verdict) {
		return verdict.get("facts")
			.valueStream()
			.map((fact) -> fact.get("name").asString() + ": " + fact.get("value").asString());
	}

	/**
	 * Draw a run after each of its events, as a visitor sees it grow.
	 * @return the elements with a coordinate or a text that is not a number
	 */
	private static List<String> findNonNumbers(String lanes, String events) {
		return browser.run(
				"""
						const [lanes, all] = [...arguments].map((json) => JSON.parse(json));
						return Promise.all([import('/timeline.js'), import('/history.js')]).then(([{ Timeline }, { isVisible }]) => {
							const events = all.filter(isVisible).sort((one, other) => one.at - other.at);
							const svg = document.body.appendChild(document.createElementNS('http://www.w3.org/2000/svg', 'svg'));
							const timeline = new Timeline(svg, (event) => event.text, () => {});
							const found = new Set();
							for (let count = 0; count <= events.length; count++) {
								timeline.show(lanes, events.slice(0, count), 0);
								svg.outerHTML.match(/<[^<]*(NaN|Infinity|undefined)[^<]*/g)?.forEach((element) => found.add(element));
							}
							const drawn = svg.querySelectorAll('.event').length;
							svg.remove();
							return (drawn === events.length) ? [...found] : [`${drawn} of ${events.length} events were drawn`];
						});
						""",
				lanes, events);
	}

	private List<JsonNode> events(String run) {
		String stream = Objects
			.requireNonNull(client.get().uri("/lab/runs/{run}/events", run).retrieve().body(String.class));
		return stream.lines()
			.filter((line) -> line.startsWith("data:"))
			.map((line) -> JsonMapper.shared().readTree(line.substring("data:".length())))
			.collect(Collectors.toCollection(ArrayList::new));
	}

	/**
	 * The database has stored exactly the accepted writes, and knows their newest token.
	 */
	private void checkWithDatabase(List<JsonNode> events, String tokens, List<String> facts) {
		List<JsonNode> accepted = events.stream()
			.filter((event) -> event.get("kind").asString().equals("write-accepted"))
			.toList();
		List<String> stored = StoredBalances.take(this.jdbc).stream().map(String::valueOf).toList();
		// The text of a write ends with the balance
		assertThat(accepted).extracting((event) -> event.get("text").asString().replaceFirst(".* ", ""))
			.containsExactlyInAnyOrderElementsOf(stored);
		if (!stored.isEmpty()) {
			assertThat(facts).contains(stored.get(stored.size() - 1));
		}
		accepted.stream()
			.filter((event) -> event.has("token"))
			.mapToLong((event) -> event.get("token").asLong())
			.max()
			.ifPresent((token) -> assertThat(this.jdbc.sql("select token from " + tokens).query(Long.class).list())
				.contains(token));
	}

	/**
	 * Each client leaves one lock, and Redis tells how it has ended.
	 */
	private void checkOrphanedLocks() {
		List<String> events = browser.run("""
				return [...document.querySelectorAll('#lost-reply .events tbody tr')]
					.map(({ cells }) => `${cells[1].textContent}: ${cells[2].textContent}`);
				""");
		assertThat(events).filteredOn((event) -> event.startsWith("Naive client: Redis"))
			.containsExactly("Naive client: Redis has locked the key, and the reply gets lost",
					"Naive client: Redis lets the lock expire");
		assertThat(events).filteredOn((event) -> event.startsWith("This library: Redis"))
			.containsExactly("This library: Redis has locked the key, and the reply gets lost",
					"This library: Redis deletes the lock, as the client has asked");
		assertThat(events).anyMatch((event) -> event.startsWith("This library: Gets no lock"));
	}

	private void checkRates() {
		List<String> rates = browser.texts("#hot-key .verdict dd");
		assertThat(browser.texts("#hot-key .series-name")).containsExactly("hand-over on: " + rates.get(0) + "/s",
				"hand-over off: " + rates.get(1) + "/s");
	}

	/**
	 * The arrow keys go through the picture, and the page describes each event.
	 */
	private void checkKeyboard() {
		browser.run("document.querySelector('#pause-correctness .event[tabindex=\"0\"]').focus()");
		String first = browser.text("#pause-correctness .description");
		browser.press(Keys.ARROW_RIGHT);
		assertThat(browser.text("#pause-correctness .description")).startsWith("Instance").isNotEqualTo(first);
	}

	private void checkAppearance(int width, String theme) throws IOException {
		browser.imitate(width, theme);
		browser.run("document.querySelectorAll('details').forEach((details) => details.open = true)");
		assertThat(browser.findTooWide()).isEmpty();
		assertThat(browser.findBarriers()).isEmpty();
	}

	private void takePictures() throws IOException {
		browser.run("""
				document.activeElement.blur();
				document.querySelectorAll('details, .description').forEach((element) => element.hidden = true);
				""");
		for (String theme : List.of("light", "dark")) {
			browser.imitate(1200, theme);
			browser.photograph("#pauses .experiments", PICTURES.resolve("laboratory-" + theme + ".webp"));
		}
	}

	/** On a busy machine, no caller gets the lock during the first measurements. */
	@Test
	void chartWithoutThroughputOrDurationIsDrawn() {
		assertThat(findNonNumbers("""
				[{"id": "worker-1", "name": "One"}]""", """
				[{"kind": "throughput", "at": 0, "lane": "worker-1", "text": "", "series": "on", "value": 0},
				{"kind": "busy", "at": 0, "lane": "worker-1", "text": ""},
				{"kind": "throughput", "at": 500, "lane": "worker-1", "text": "", "series": "on", "value": 0},
				{"kind": "throughput", "at": 500, "lane": "worker-1", "text": "", "series": "off", "value": 0},
				{"kind": "throughput", "at": 1000, "lane": "worker-1", "text": "", "series": "off", "value": 2}]"""))
			.isEmpty();
	}

	@Test
	void reloadedPageShowsTheRun() {
		startEndlessRun();
		browser.reload();
		stopEndlessRun();
	}

	@Test
	void pageShowsTheRunAfterTheVisitorComesBack(@LocalServerPort int port) {
		startEndlessRun();
		browser.open("http://localhost:" + port + "/icon.svg");
		browser.goBack();
		stopEndlessRun();
	}

	@Test
	void pageShowsARunThatBeganWhileTheVisitorWasAway(@LocalServerPort int port) {
		browser.open("http://localhost:" + port + "/icon.svg");
		this.laboratory.start(ENDLESS);
		browser.goBack();
		stopEndlessRun();
	}

	@Test
	void refusedStartShowsTheRunOfAnotherPage() {
		this.laboratory.start(ENDLESS);
		browser.click("#pause-correctness button");
		awaitText("#pause-correctness .progress", "Another experiment");
		awaitText("button:focus", "Stop");
		stopEndlessRun();
		assertThat(browser.text("#pause-correctness .progress")).isEmpty();
		assertThat(browser.attribute("#pause-correctness button", "disabled")).isNull();
	}

	@Test
	void doubleClickDoesNotStopTheRun() {
		startEndlessRun();
		browser.clickAgain("#endless button");
		assertThat(browser.text("#endless .progress")).startsWith("Starting two instances");
	}

	@Test
	void heldEnterKeyDoesNotStopTheRun() {
		startEndlessRun();
		browser.repeatEnter();
		assertThat(browser.text("#endless .progress")).startsWith("Starting two instances");
		browser.press(Keys.ENTER);
		awaitText("#endless .verdict", "You have stopped the experiment");
	}

	private static void startEndlessRun() {
		browser.click("#endless button");
		awaitText("#endless .progress", "Starting two instances");
	}

	private static void stopEndlessRun() {
		awaitText("#endless button", "Stop");
		browser.click("#endless button");
		awaitText("#endless .verdict", "You have stopped the experiment");
	}

	private static void awaitText(String selector, String start) {
		await().atMost(PATIENCE)
			.ignoreException(NoSuchElementException.class)
			.untilAsserted(() -> assertThat(browser.text(selector)).startsWith(start));
	}

	@Test
	void buttonStopsTheRun() {
		browser.click("#hot-key button");
		await().atMost(PATIENCE).until(() -> browser.text("#hot-key button").startsWith("Stop"));
		browser.click("#hot-key button");
		await().atMost(PATIENCE).until(() -> browser.isVisible("#hot-key .verdict"));
		assertThat(browser.text("#hot-key .verdict")).contains("You have stopped the experiment");
		assertThat(browser.text("#hot-key button")).startsWith("Run");
	}

	@Test
	void lostConnectionIsExplained() {
		browser.disconnect(true);
		await().atMost(PATIENCE).until(() -> browser.text("#problem").startsWith("The application does not answer"));
		browser.disconnect(false);
		await().atMost(PATIENCE).until(() -> !browser.isVisible("#problem"));
	}

	@TestConfiguration(proxyBeanMethods = false)
	static class EndlessExperiment {

		/** Starts no process, and cannot end before a test has looked at it. */
		@Bean
		Experiment endless() {
			return new Experiment(ENDLESS, "Nothing happens", List.of(), "", null, (run) -> {
				run.begin(new Lane("worker-1", "Instance 1"));
				while (true) {
					run.sleep(PATIENCE);
				}
			});
		}

	}

}
