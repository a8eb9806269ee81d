package org.lockspring.web;

import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.TrackedLease;
import org.springframework.http.HttpMethod;

/**
 * The hosts that receive fencing tokens.
 *
 * @param names the names in lower case, with a port or without
 */
record FencedHosts(Set<String> names) {

	private static final Pattern HOST = Pattern.compile("(\\[[0-9a-f:.]+]|[^\\s/:@*?#]+)(:\\d+)?");

	/**
	 * Return the hosts that a property names.
	 * @throws InvalidLockDefinitionException if one of them could never match
	 */
	static FencedHosts of(Collection<String> hosts) {
		return new FencedHosts(hosts.stream().map((host) -> {
			String name = host.strip().toLowerCase(Locale.ROOT);
			if (!HOST.matcher(name).matches()) {
				throw new InvalidLockDefinitionException("lock.fencing.http.hosts", "'" + host + "' is not a host",
						"Write the name without a protocol or a path, for example 'ledger.example.com' or "
								+ "'localhost:8081'");
			}
			return name;
		}).collect(Collectors.toUnmodifiableSet()));
	}

	boolean contains(URI uri) {
		if (uri.getHost() == null) {
			return false;
		}
		String host = uri.getHost().toLowerCase(Locale.ROOT);
		int defaultPort = "https".equalsIgnoreCase(uri.getScheme()) ? 443 : 80;
		int port = (uri.getPort() != -1) ? uri.getPort() : defaultPort;
		return this.names.contains(host) || this.names.contains(host + ":" + port);
	}

	/**
	 * Note a request with tokens. Whatever its response is, the receiver may have
	 * written.
	 */
	static void sending(HttpMethod method, List<LockLease> leases) {
		if (!List.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS, HttpMethod.TRACE).contains(method)) {
			TrackedLease.recordWrite(leases);
		}
	}

	/** Return the exception for a response that redirects a request with tokens. */
	static IllegalStateException redirected(URI uri, URI location) {
		return new IllegalStateException(
				("%s redirects to %s. A request with fencing tokens does not follow redirects: "
						+ "the tokens belong only to the hosts that lock.fencing.http.hosts names. Send the request to the new "
						+ "address")
					.formatted(withoutQuery(uri), withoutQuery(uri.resolve(location))));
	}

	/** A query may contain secrets. */
	static String withoutQuery(URI uri) {
		return uri.getScheme() + "://" + uri.getRawAuthority() + uri.getRawPath();
	}

}
