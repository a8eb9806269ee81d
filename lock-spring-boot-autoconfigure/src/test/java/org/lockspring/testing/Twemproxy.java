package org.lockspring.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/** twemproxy in front of two Redis servers of its own. */
public final class Twemproxy implements AutoCloseable {

	private final List<RedisServer> servers = List.of(RedisServer.start(), RedisServer.start());

	private final Path directory = ServerProcess.newDirectory("twemproxy");

	private final int port = FreePorts.next();

	private final ServerProcess process;

	/**
	 * Start the proxy. Its servers have names, so a key is on the same one in every run.
	 * @param hashTag whether only the part of a key in braces chooses the server
	 */
	public Twemproxy(boolean hashTag) {
		Path configuration = this.directory.resolve("nutcracker.yml");
		try {
			Files.writeString(configuration, """
					locks:
					  listen: 127.0.0.1:%d
					  redis: true
					  hash: md5
					  %s
					  servers:
					    - %s:1 first
					    - %s:1 second
					""".formatted(this.port, hashTag ? "hash_tag: \"{}\"" : "", this.servers.get(0),
					this.servers.get(1)));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		String program = InstalledServer.TWEMPROXY.program().toString();
		this.process = ServerProcess.start(this.directory,
				List.of(program, "-c", configuration.toString(), "-o", "/dev/stderr", "-p",
						this.directory.resolve("pid").toString(), "-a", "127.0.0.1", "-s",
						Integer.toString(FreePorts.next())));
		if (!this.process.await(Duration.ofMinutes(1), this::answers)) {
			throw new IllegalStateException("twemproxy does not start: " + this.process.log());
		}
		TestServers.started(InstalledServer.TWEMPROXY.label(), ServerProcess.version(program) + " (process)");
	}

	private boolean answers() {
		try (RespConnection connection = new RespConnection("127.0.0.1", this.port, Duration.ofSeconds(5))) {
			return "PONG".equals(connection.command("PING"));
		}
		catch (UncheckedIOException ex) {
			return false;
		}
	}

	public int port() {
		return this.port;
	}

	/** Return the server that has a key. */
	public RedisServer serverOf(String key) {
		return this.servers.stream()
			.filter((server) -> Long.valueOf(1).equals(server.command("EXISTS", key)))
			.findFirst()
			.orElseThrow();
	}

	/** Return the commands for which the proxy has closed a connection. */
	public List<String> droppedCommands() {
		return Pattern.compile("unsupported command '(\\w+)'")
			.matcher(this.process.log())
			.results()
			.map((found) -> found.group(1))
			.toList();
	}

	@Override
	public void close() {
		this.process.kill();
		ServerProcess.deleteDirectory(this.directory);
		this.servers.forEach(RedisServer::close);
	}

}
