package org.lockspring.sample.lab;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockHolder;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.sample.embedded.FreePort;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Uses the double submission and the edit lock in a real browser.
 */
@Tag("slow")
@Tag("browser")
@EnabledIf(value = "org.lockspring.sample.lab.Browser#isInstalledOrRequired",
		disabledReason = "no chromedriver is installed")
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT,
		properties = { "spring.datasource.url=jdbc:h2:mem:forms", "ledger.interest-cron=-" })
class FormsPageTests {

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private static final String ALICE = ".editor:first-child ";

	private static final String BOB = ".editor:last-child ";

	private static final String MARKUP = "<img src=x>'); --";

	private static Browser browser;

	@Autowired
	private JdbcClient jdbc;

	@Autowired
	private LockTemplate locks;

	@Autowired
	private NamedLocks namedLocks;

	@LocalServerPort
	private int port;

	@DynamicPropertySource
	static void useDedicatedRedis(DynamicPropertyRegistry registry) {
		int port = FreePort.find();
		registry.add("ledger.embedded-redis-port", () -> port);
	}

	@BeforeAll
	static void startBrowser() {
		browser = new Browser();
	}

	@AfterAll
	static void closeBrowser() {
		if (browser != null) {
			browser.close();
		}
	}

	@BeforeEach
	void startOver() {
		this.jdbc.sql("delete from comment").update();
		this.jdbc.sql("update draft set text = 'Old'").update();
		this.locks.findHolder(Drafts.KEY).ifPresent((holder) -> this.namedLocks.release(Drafts.KEY, holder.name()));
		browser.imitate(1280, "light");
		browser.open("http://localhost:" + this.port);
		awaitText("#drafts .stored", "Old");
	}

	@Test
	void firstClickIsSavedEvenIfRequestsOvertakeEachOther() {
		browser.run("""
				const send = window.fetch;
				const underWay = [];
				window.fetch = (path, options) => !options ? send(path) : new Promise((resolve) => {
					underWay.unshift(() => send(path, options).then(resolve));
					setTimeout(async () => {
						for (const deliver of underWay.splice(0)) {
							await deliver();
						}
					});
				});
				""");
		assertThat(send("twice", MARKUP)).satisfiesExactly(
				(response) -> assertThat(response).startsWith("First click: 200. Saved as comment"),
				(response) -> assertThat(response).startsWith("Second click: 409. You have just sent this comment."));
		assertThat(comments()).containsExactly(MARKUP);
	}

	@Test
	void buttonsRefuseNeitherEachOtherNorThemselves() {
		for (String button : List.of("twice", "retry", "retry", "twice", "twice")) {
			send(button, "The same");
		}
		assertThat(comments()).hasSize(5);
	}

	@Test
	void retryAfterAFailureGoesThrough() {
		assertThat(send("retry", "Again")).satisfiesExactly(
				(response) -> assertThat(response).startsWith("First attempt: 500."),
				(response) -> assertThat(response).startsWith("Retry: 200."));
		assertThat(comments()).containsExactly("Again");
	}

	@Test
	void secondEditorLearnsWhoHoldsTheLockAndUntilWhen() {
		perform(ALICE, "open", "Opened");
		perform(BOB, "open", "Not opened. Alice holds the lock until ");
		// The end is computed from the remaining time, so two responses differ slightly
		List<String> times = browser.run(
				"return [-2000, -1000, 0, 1000].map((skew) => new Date(arguments[0] + skew).toLocaleTimeString())",
				holder().until().toEpochMilli());
		assertThat(browser.texts(BOB + ".progress").get(0)).containsAnyOf(times.toArray(String[]::new));
		assertThat(browser.isVisible(BOB + "[value=save]")).isFalse();
		awaitText("#drafts .holder", "Alice holds the lock until ");
		awaitText("#locks tbody", "draft:1 Alice");
	}

	@Test
	void holderExtendsSavesAndCloses() {
		perform(ALICE, "open", "Opened");
		Instant shortened = this.namedLocks.extend(Drafts.KEY, "Alice", Drafts.EDITING.dividedBy(2)).until();
		perform(ALICE, "extend", "Extended.");
		assertThat(holder().until()).isAfter(shortened.plusSeconds(10));
		browser.enter(ALICE + "textarea", "By Alice");
		perform(ALICE, "save", "Saved and closed.");
		awaitText("#drafts .stored", "By Alice");
		perform(BOB, "open", "Opened");
		assertThat(textIn(BOB)).isEqualTo("By Alice");
		browser.enter(BOB + "textarea", "Discarded");
		perform(BOB, "close", "Closed without saving.");
		assertThat(this.locks.findHolder(Drafts.KEY)).isEmpty();
		assertThat(storedText()).isEqualTo("By Alice");
	}

	@Test
	void lateSaveDoesNotOverwriteTheNextEditor() {
		perform(ALICE, "open", "Opened");
		browser.enter(ALICE + "textarea", "Late");
		awaitText("#drafts .holder", "Alice holds the lock");
		perform(ALICE, "expire", "The lock gets one more second.");
		awaitText("#drafts .holder", "Nobody holds the lock.");
		perform(ALICE, "extend", "Not extended. Your lock has expired.");
		perform(BOB, "open", "Opened");
		perform(ALICE, "save", "Not saved. Bob holds the lock until ");
		assertThat(storedText()).isEqualTo("Old");
		browser.enter(BOB + "textarea", "By Bob");
		perform(BOB, "save", "Saved and closed.");
		// The lock is free now, so only the version protects the text
		perform(ALICE, "save", "Not saved. Somebody else has opened the document since you did.");
		assertThat(storedText()).isEqualTo("By Bob");
		assertThat(textIn(ALICE)).isEqualTo("Late");
	}

	@Test
	void markupInNameAndTextStaysText() {
		browser.enter(ALICE + "input", MARKUP);
		perform(ALICE, "open", "Opened");
		perform(BOB, "open", "Not opened. " + MARKUP);
		awaitText("#drafts .holder", MARKUP);
		awaitText("#locks tbody", MARKUP);
		browser.enter(ALICE + "textarea", MARKUP);
		perform(ALICE, "save", "Saved and closed.");
		awaitText("#drafts .stored", MARKUP);
	}

	@Test
	void badInputIsExplainedAndTheEditorStaysOpen() {
		assertThat(send("twice", " ")).allMatch((response) -> response.contains("400. The comment is blank."));
		browser.enter(BOB + "input", " ");
		perform(BOB, "open", "Not opened. The name is blank.");
		perform(ALICE, "open", "Opened");
		browser.enter(ALICE + "textarea", " ");
		perform(ALICE, "save", "Not saved. The text is blank.");
		browser.enter(ALICE + "textarea", "Corrected");
		perform(ALICE, "save", "Saved and closed.");
	}

	@Test
	void secondHalfOfADoubleClickSendsNothing() {
		perform(ALICE, "open", "Opened");
		long requests = browser.<Long>run("""
				let requests = 0;
				window.fetch = () => new Promise(() => requests++);
				for (const button of document.querySelectorAll('#forms button')) {
					button.dispatchEvent(new MouseEvent('click', { detail: 2, bubbles: true, cancelable: true }));
				}
				return requests;
				""");
		assertThat(requests).isZero();
	}

	@Test
	void codeIsShown() {
		assertThat(browser.texts("#forms code")).satisfiesExactly(
				(code) -> assertThat(code).contains("@RejectDuplicates"),
				(code) -> assertThat(code).contains("locks.acquire(", "and version = ?", "locks.extend("));
	}

	@ParameterizedTest
	@CsvSource({ "1280, light", "360, dark" })
	void usedFormsFitAndAreAccessible(int width, String theme) throws IOException {
		browser.imitate(width, theme);
		send("retry", "On " + width + " pixels");
		browser.enter(ALICE + "input", "W".repeat(30));
		perform(ALICE, "open", "Opened");
		perform(BOB, "open", "Not opened.");
		this.jdbc.sql("update draft set text = ?").param("W".repeat(100)).update();
		awaitText("#drafts .stored", "WWW");
		browser.run("document.querySelectorAll('#forms details').forEach((details) => details.open = true)");
		assertThat(browser.findTooWide()).isEmpty();
		assertThat(browser.<Boolean>run("return document.documentElement.scrollWidth <= innerWidth")).isTrue();
		assertThat(browser.findBarriers()).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(ints = { 360, 700 })
	void keyOfASubmissionLeavesRoomForTheOtherColumns(int width) {
		browser.imitate(width, "light");
		// The table keeps the first response that has the lock, which ends soon
		browser.run("""
				const send = window.fetch;
				let locks = '';
				window.fetch = async (path, options) => {
					if (path !== 'actuator/locks') {
						return send(path, options);
					}
					locks = locks.includes('submission:') ? locks : await (await send(path)).text();
					return new Response(locks);
				};
				""");
		send("twice", "On " + width + " pixels");
		awaitText("#locks tbody", "submission:");
		assertThat(browser.findTooWide()).isEmpty();
	}

	private static List<String> send(String button, String comment) {
		browser.enter("#comments input", comment);
		browser.click("#comments [value=" + button + "]");
		return await().atMost(PATIENCE).until(() -> browser.texts(".responses p"), (texts) -> texts.size() == 2);
	}

	private static void perform(String editor, String action, String expected) {
		browser.click(editor + "[value=" + action + "]");
		awaitText(editor + ".progress", expected);
	}

	private static void awaitText(String selector, String expected) {
		await().atMost(PATIENCE)
			.pollDelay(Duration.ZERO)
			.untilAsserted(() -> assertThat(browser.text(selector)).contains(expected));
	}

	private static String textIn(String editor) {
		return browser.run("return document.querySelector(arguments[0]).value", editor + "textarea");
	}

	private LockHolder holder() {
		return this.locks.findHolder(Drafts.KEY).orElseThrow();
	}

	private List<String> comments() {
		return this.jdbc.sql("select text from comment").query(String.class).list();
	}

	private String storedText() {
		return this.jdbc.sql("select text from draft").query(String.class).single();
	}

	@Nested
	@ActiveProfiles("redlock")
	class WithoutNamedLocks {

		@DynamicPropertySource
		static void useRedlock(DynamicPropertyRegistry registry) {
			String nodes = Stream.generate(FreePort::find)
				.distinct()
				.limit(3)
				.map((port) -> "redis://127.0.0.1:" + port)
				.collect(Collectors.joining(","));
			registry.add("lock.redlock.nodes", () -> nodes);
			registry.add("lock.redlock.node-timeout", () -> "5s");
		}

		@Test
		void editorsAreDisabledAndThePageSaysWhy(@LocalServerPort int port) {
			browser.open("http://localhost:" + port);
			awaitText("#drafts .holder", "The backend 'redlock' has no named locks. Start the sample without");
			assertThat(browser.texts(".editor button:enabled")).isEmpty();
		}

	}

}
