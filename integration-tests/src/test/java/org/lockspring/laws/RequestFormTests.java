package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.laws.RequestModel.Profile;
import org.lockspring.laws.RequestModel.Profiles;
import org.lockspring.testing.UsesServer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;

/** Spring MVC binds a form to a managed entity before the handler acquires its lock. */
@Tag("extended")
@UsesServer("h2")
@DirtiesContext
@AutoConfigureMockMvc
@SpringBootTest(classes = RequestFormTests.Application.class, properties = { "lock.correctness.backend=transaction",
		"lock.efficiency.backend=memory", "spring.data.jpa.repositories.enabled=false",
		"spring.autoconfigure.exclude=org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration" })
class RequestFormTests {

	@Autowired
	private MockMvcTester mvc;

	@Autowired
	private JdbcTemplate jdbc;

	@ParameterizedTest
	@CsvSource({ "1, -5, rejected, 0", "2, 7, saved, 7" })
	void onlyAnAcceptedFormIsStored(int id, String score, String response, int stored) {
		this.jdbc.update("INSERT INTO request_profile (id, score, zip) VALUES (?, 0, 0)", id);
		assertThat(this.mvc.post().uri("/profiles/{id}", id).param("score", score)).hasBodyTextEqualTo(response);
		assertThat(this.jdbc.queryForObject("SELECT score FROM request_profile WHERE id = ?", Integer.class, id))
			.isEqualTo(stored);
	}

	@EnableAutoConfiguration
	@Import({ RequestModel.class, ProfileController.class })
	static class Application {

	}

	@RestController
	static class ProfileController {

		private final Profiles profiles;

		ProfileController(Profiles profiles) {
			this.profiles = profiles;
		}

		@ModelAttribute
		public Profile profile(@PathVariable int id) {
			return this.profiles.findById(id).orElseThrow();
		}

		@PostMapping("/profiles/{id}")
		@DistributedLock(key = "profiles", mode = LockMode.CORRECTNESS)
		public String edit(@ModelAttribute Profile profile) {
			if (this.profiles.countByScoreGreaterThan(100) == this.profiles.count() || profile.score < 0) {
				return "rejected";
			}
			this.profiles.save(profile);
			return "saved";
		}

	}

}
