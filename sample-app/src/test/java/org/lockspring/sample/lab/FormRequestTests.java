package org.lockspring.sample.lab;

import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockHolder;
import org.lockspring.core.LockTemplate;
import org.lockspring.sample.lab.Drafts.Draft;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.http.MediaType;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.test.web.servlet.assertj.MvcTestResult;
import org.springframework.web.context.WebApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

/**
 * Sends the requests of the page's forms without a browser. It has the configuration of
 * {@code TransactionProfileTests}, so that they can share an application context.
 */
@Tag("extended")
@SpringBootTest({ "spring.datasource.url=jdbc:h2:mem:transaction-ledger", "ledger.interest-cron=-",
		"lock.wait-time=1m" })
@ActiveProfiles("transaction")
class FormRequestTests {

	/** The longest name, in characters of three bytes. */
	private static final String HOLDER = "語".repeat(30);

	@Autowired
	private Drafts drafts;

	@Autowired
	private LockTemplate locks;

	@Autowired
	private JdbcClient jdbc;

	@Autowired
	private WebApplicationContext context;

	private Draft opened;

	@BeforeEach
	void open() {
		this.opened = this.drafts.open(HOLDER);
	}

	@AfterEach
	void close() {
		this.drafts.close(HOLDER);
		this.jdbc.sql("delete from comment").update();
	}

	static Stream<Arguments> refusedRequests() {
		return Stream.of(arguments("comments", Map.of(), 400, "The comment is blank."),
				arguments("comments", Map.of("text", "x".repeat(201)), 400, "201 characters. Shorten it to 200."),
				arguments("comments", Map.of("text", "a\0b"), 400, "The comment contains NUL"),
				arguments("draft/open", Map.of("name", " "), 400, "The name is blank."),
				arguments("draft/open", Map.of("name", HOLDER + "x"), 400, "31 characters. Shorten it to 30."),
				arguments("draft/save", edit("", "New"), 400, "The name is blank."),
				arguments("draft/save", edit(HOLDER, "x".repeat(501)), 400, "501 characters. Shorten it to 500."),
				arguments("draft/save", edit(HOLDER, "New"), 409, "Somebody else has opened the document"),
				arguments("draft/expire", Map.of("name", "Bob"), 409, "Somebody else holds the lock."),
				arguments("draft/close", Map.of("name", "Bob"), 409, "Somebody else holds the lock."));
	}

	private static Map<String, ?> edit(String name, String text) {
		return Map.of("name", name, "text", text, "version", -1);
	}

	@ParameterizedTest(name = "{index}: {0}, {3}")
	@MethodSource("refusedRequests")
	void refusedRequestIsExplainedAndChangesNothing(String path, Map<String, ?> body, int status, String detail) {
		assertThat(post(path, body)).hasStatus(status)
			.bodyJson()
			.extractingPath("$.detail")
			.asString()
			.contains(detail);
		assertThat(this.drafts.read()).isEqualTo(this.opened);
		assertThat(this.locks.findHolder(Drafts.KEY)).map(LockHolder::name).hasValue(HOLDER);
		assertThat(this.jdbc.sql("select text from comment").query(String.class).list()).isEmpty();
	}

	@Test
	void longestTextsFitTheirColumns() {
		String text = "語".repeat(500);
		assertThat(post("comments", Map.of("text", text.substring(300)))).hasStatusOk();
		assertThat(post("draft/save", Map.of("name", HOLDER, "text", text, "version", this.opened.version())))
			.hasStatusOk();
		assertThat(this.drafts.read().text()).isEqualTo(text);
	}

	private MvcTestResult post(String path, Map<String, ?> body) {
		return MockMvcTester.from(this.context)
			.post()
			.uri("/lab/" + path)
			.contentType(MediaType.APPLICATION_JSON)
			.content(JsonMapper.shared().writeValueAsBytes(body))
			.exchange();
	}

}
