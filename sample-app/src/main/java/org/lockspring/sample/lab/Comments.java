package org.lockspring.sample.lab;

import java.util.Objects;

import org.lockspring.annotation.RejectDuplicates;

import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.GeneratedKeyHolder;
import org.springframework.jdbc.support.KeyHolder;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * Receives the form that a visitor submits twice. The page shows the handler method.
 */
@RestController
class Comments {

	private final JdbcClient jdbc;

	Comments(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	// The key leaves out 'fail', so a retry equals the request that failed.
	// The page makes up the visitor. With a login, the user is "#principal?.name"
	@PostMapping("/lab/comments")
	@RejectDuplicates(key = "#comment", user = "#visitor", busyMessage = "You have just sent this comment.")
	public Saved add(@RequestBody Comment comment, @RequestParam(defaultValue = "") String visitor,
			@RequestParam(defaultValue = "false") boolean fail) {
		if (fail) {
			throw new ResponseStatusException(HttpStatus.INTERNAL_SERVER_ERROR, "The handler failed, as you asked.");
		}
		return new Saved(insert(comment.text()));
	}

	private long insert(String text) {
		KeyHolder key = new GeneratedKeyHolder();
		this.jdbc.sql("insert into comment (text) values (?)").param(text).update(key, "id");
		return Objects.requireNonNull(key.getKey()).longValue();
	}

	record Comment(String text) {

		Comment {
			InvalidInputException.check("comment", text, 200);
		}

	}

	record Saved(long id) {
	}

}
