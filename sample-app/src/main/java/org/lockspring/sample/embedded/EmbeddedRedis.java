package org.lockspring.sample.embedded;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import redis.embedded.core.ExecutableProvider;

import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;

/**
 * A real {@code redis-server} on a port of this machine: joined if one answers there,
 * started otherwise.
 */
public final class EmbeddedRedis implements DataRedisConnectionDetails, AutoCloseable {

	private static final String HOST = "127.0.0.1";

	/** Ends the server also if the JVM is killed, as that closes the pipe. */
	private static final String UNTIL_THE_PIPE_CLOSES = "exec 3<&0; (read -r _ <&3; kill $$) & exec \"$0\" \"$@\"";

	private final int port;

	private final @Nullable Process process;

	private final String description;

	/**
	 * Join a server, or start one that keeps nothing on disk.
	 * @param port the port
	 * @throws IOException if none answers and none can be started
	 */
	public EmbeddedRedis(int port) throws IOException {
		this(port, null);
	}

	/**
	 * Join or start a server.
	 * @param port the port
	 * @param directory where a started server syncs every write to disk before it
	 * responds, as CORRECTNESS assumes; {@code null} to keep nothing
	 * @throws IOException if none answers and none can be started
	 */
	public EmbeddedRedis(int port, @Nullable Path directory) throws IOException {
		this.port = port;
		if (answers()) {
			this.process = null;
			this.description = "joined the Redis on port " + port;
		}
		else {
			File executable = executable();
			this.process = start(executable, directory);
			this.description = "started " + executable + " on port " + port;
		}
	}

	private static File executable() throws IOException {
		try {
			File installed = ExecutableProvider.newExecutableInPath("redis-server").get();
			if (installed.canExecute()) {
				return installed;
			}
		}
		catch (FileNotFoundException ex) {
			// The library has one
		}
		return ExecutableProvider.newJarResourceProvider().get();
	}

	private Process start(File executable, @Nullable Path directory) throws IOException {
		List<String> command = new ArrayList<>();
		if (File.separatorChar == '/') {
			command.addAll(List.of("sh", "-c", UNTIL_THE_PIPE_CLOSES));
		}
		command.addAll(List.of(executable.getAbsolutePath(), "--port", String.valueOf(this.port), "--bind", HOST));
		command.addAll(List.of("--save", "", "--appendonly", (directory != null) ? "yes" : "no"));
		command.addAll(List.of("--appendfsync", "always"));
		Process started = new ProcessBuilder(command)
			.directory((directory != null) ? Files.createDirectories(directory).toFile() : null)
			.redirectErrorStream(true)
			.redirectOutput(Redirect.DISCARD)
			.start();
		while (!answers()) {
			if (!started.isAlive()) {
				throw new IOException(
						"%s does not start: is port %d in use?".formatted(executable, this.port) + ((directory != null)
								? " If not, it may be unable to read its data: delete " + directory.toAbsolutePath()
								: ""));
			}
		}
		return started;
	}

	private boolean answers() {
		try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), this.port)) {
			socket.setSoTimeout(1000);
			socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
			return socket.getInputStream().read() == '+';
		}
		catch (IOException ex) {
			return false;
		}
	}

	/**
	 * Return what another application needs in order to use this server.
	 * @return the properties of Spring Boot
	 */
	public Map<String, Object> properties() {
		return Map.of("spring.data.redis.host", HOST, "spring.data.redis.port", this.port);
	}

	@Override
	public Standalone getStandalone() {
		return Standalone.of(HOST, this.port);
	}

	@Override
	public void close() throws IOException {
		if (this.process != null) {
			this.process.destroy();
			this.process.onExit().join();
			this.process.getOutputStream().close();
		}
	}

	@Override
	public String toString() {
		return this.description;
	}

}
