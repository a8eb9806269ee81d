package org.lockspring.sample;

import java.io.IOException;
import java.util.List;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Refuses requests for unknown host names. A browser lets no other site send JSON or a
 * DELETE to the sample, unless that site points its own name at 127.0.0.1 (DNS
 * rebinding).
 */
@Component
class HostFilter extends OncePerRequestFilter {

	private final List<String> hosts;

	HostFilter(@Value("${ledger.hosts}") List<String> hosts) {
		this.hosts = hosts;
	}

	@Override
	protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
			throws ServletException, IOException {
		if (this.hosts.stream().anyMatch(request.getServerName()::equalsIgnoreCase)) {
			chain.doFilter(request, response);
			return;
		}
		response.setStatus(HttpServletResponse.SC_FORBIDDEN);
		response.setContentType(MediaType.TEXT_PLAIN_VALUE);
		response.getWriter()
			.println("The sample has no authentication, so it refuses unknown host names. "
					+ "Use localhost, or add the name to the property ledger.hosts.");
	}

}
