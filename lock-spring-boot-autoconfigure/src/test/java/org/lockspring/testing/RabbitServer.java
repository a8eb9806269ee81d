package org.lockspring.testing;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A real RabbitMQ node, all of whose ports are free ones on the loopback interface. */
public final class RabbitServer implements AutoCloseable {

	private final Path directory = ServerProcess.newDirectory("rabbitmq");

	private final int port = FreePorts.next();

	private final ServerProcess names;

	private final ServerProcess process;

	public RabbitServer() throws IOException {
		Path bin = InstalledServer.RABBITMQ.program().getParent();
		Files.writeString(this.directory.resolve("plugins"), "[].");
		List<String> environment = List.of("env", "PATH=" + bin + File.pathSeparator + System.getenv("PATH"),
				"HOME=" + this.directory, "ERL_EPMD_ADDRESS=127.0.0.1", "ERL_EPMD_PORT=" + FreePorts.next(),
				"RABBITMQ_NODENAME=rabbit@localhost", "RABBITMQ_NODE_IP_ADDRESS=127.0.0.1",
				"RABBITMQ_NODE_PORT=" + this.port, "RABBITMQ_DIST_PORT=" + FreePorts.next(),
				"RABBITMQ_MNESIA_BASE=" + this.directory, "RABBITMQ_LOGS=-", "RABBITMQ_LOG_BASE=" + this.directory,
				"RABBITMQ_ENABLED_PLUGINS_FILE=" + this.directory.resolve("plugins"),
				"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=-kernel inet_dist_use_interface {127,0,0,1} +sbwt none",
				// The script then becomes the server, so that signals reach it
				"RUNNING_UNDER_SYSTEMD=true");
		this.names = start(environment, "epmd");
		this.process = start(environment, "rabbitmq-server");
		if (!this.process.await(Duration.ofMinutes(3), () -> this.process.log().contains("Server startup complete"))) {
			throw new IllegalStateException("RabbitMQ does not start: " + this.process.log());
		}
		TestServers.started("rabbitmq", this.process.log().replaceAll("(?s).*?RabbitMQ ([0-9.]+).*", "$1"));
	}

	private ServerProcess start(List<String> environment, String program) {
		return ServerProcess.start(this.directory, Stream.concat(environment.stream(), Stream.of(program)).toList());
	}

	public int port() {
		return this.port;
	}

	@Override
	public void close() {
		this.process.kill();
		this.names.kill();
		ServerProcess.deleteDirectory(this.directory);
	}

}
