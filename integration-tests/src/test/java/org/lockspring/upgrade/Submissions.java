package org.lockspring.upgrade;

import java.security.Principal;
import java.util.List;
import java.util.UUID;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.lockspring.annotation.RejectDuplicates;

import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The submissions of {@link LedgerProgram}. */
@RestController
class Submissions {

	@GetMapping("/submit")
	@RejectDuplicates(within = "1h")
	public String submit(String order) {
		return "accepted";
	}

	@PostMapping("/submit/body")
	@RejectDuplicates(within = "1h")
	public String submit(@RequestBody Order order, HttpServletRequest request) {
		return "accepted";
	}

	@PostMapping("/submit/list")
	@RejectDuplicates(within = "1h", key = "{#order.id, #order.lines[0], #order.id}", user = "u:#{#order.id}#{1 + 2}")
	public String submitWithKey(@RequestBody Order order) {
		return "accepted";
	}

	/** Equal requests result in different arguments. */
	@PostMapping("/submit/stamped")
	@RejectDuplicates(within = "1h")
	public String submitStamped(@RequestBody StampedOrder order) {
		return "accepted";
	}

	/** The header {@code Login} names the principal. */
	@Bean
	static Filter login() {
		return (request, response, chain) -> chain
			.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {

				@Override
				public Principal getUserPrincipal() {
					String name = getHeader("Login");
					return (name != null) ? () -> name : null;
				}

			}, response);
	}

	record Order(String id, List<Integer> lines) {
	}

	record StampedOrder(String id, List<Integer> lines) {

		StampedOrder {
			id = id + UUID.randomUUID();
		}

	}

}
