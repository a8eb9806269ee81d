package org.lockspring.redis;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServer;

/**
 * A proxy that notes the commands for locks. The server would count those of scripts too.
 */
final class SentCommands implements AutoCloseable {

	private static final Pattern COMMAND = Pattern.compile("\\*\\d+\r\n\\$\\d+\r\n(SET|EVAL)");

	private final StringBuilder requests = new StringBuilder();

	private final Map<String, Runnable> actions = new HashMap<>();

	private final FaultProxy proxy;

	SentCommands(RedisServer server) {
		this.proxy = FaultProxy.to(server).only(this::note);
	}

	private synchronized boolean note(byte[] request) {
		this.requests.append(new String(request, StandardCharsets.UTF_8));
		List.copyOf(this.actions.keySet())
			.stream()
			.filter((text) -> this.requests.indexOf(text) >= 0)
			.forEach((text) -> this.actions.remove(text).run());
		return true;
	}

	FaultProxy proxy() {
		return this.proxy;
	}

	/** Return {@code SET} or {@code EVAL} for each command that an action sends. */
	List<String> during(Runnable action) {
		synchronized (this) {
			this.requests.setLength(0);
		}
		action.run();
		return all();
	}

	synchronized List<String> all() {
		return COMMAND.matcher(this.requests).results().map((found) -> found.group(1)).toList();
	}

	/** Run an action before the server receives a text for the first time. */
	synchronized void before(String text, Runnable action) {
		this.actions.put(text, action);
	}

	@Override
	public void close() {
		this.proxy.close();
	}

}
