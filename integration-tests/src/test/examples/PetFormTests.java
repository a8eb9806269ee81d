package example;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.web.context.WebApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

@SpringBootTest
class PetFormTests {

	@Test
	void staleFormIsRefused(@Autowired WebApplicationContext context, @Autowired JdbcTemplate jdbc) {
		jdbc.update("INSERT INTO pet (id, version, name) VALUES (1, 0, 'Leo')");
		MockMvcTester mvc = MockMvcTester.from(context);
		assertThat(mvc.post().uri("/pets/1").param("name", "Max").param("version", "0")).hasStatus(302);
		assertThat(mvc.post().uri("/pets/1").param("name", "Rex").param("version", "0")).hasStatus(409);
		assertThat(jdbc.queryForObject("SELECT name FROM pet", String.class)).isEqualTo("Max");
	}
}
