package org.lockspring.testing;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A real RabbitMQ node, all of whose ports are free ones on the loopback interface. */
public final class RabbitServer implements AutoCloseable {

	private static final Pattern DEPTH_REPLY = Pattern.compile("\\{ok, \\{(\\d+), (\\d+)}}\\s*");

	private final Path bin = InstalledServer.RABBITMQ.program().getParent();

	private final Path directory = ServerProcess.newDirectory("rabbitmq");

	private final int port = FreePorts.next();

	private final int erlangPort = FreePorts.next();

	private final ServerProcess names;

	private final ServerProcess process;

	public RabbitServer() throws IOException {
		Files.writeString(this.directory.resolve("plugins"), "[].");
		List<String> environment = List.of("env", "PATH=" + this.bin + File.pathSeparator + System.getenv("PATH"),
				"HOME=" + this.directory, "ERL_EPMD_ADDRESS=127.0.0.1", "ERL_EPMD_PORT=" + FreePorts.next(),
				"RABBITMQ_NODENAME=rabbit@localhost", "RABBITMQ_NODE_IP_ADDRESS=127.0.0.1",
				"RABBITMQ_NODE_PORT=" + this.port, "RABBITMQ_DIST_PORT=" + this.erlangPort,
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

	/** Return the current number of messages in a classic or a quorum queue. */
	public Depth depth(String queue) throws IOException {
		// The folder links only some of Erlang's programs. HOME has the node's cookie
		Path program = this.bin.resolve("epmd").toRealPath().resolveSibling("erl_call");
		Process call = new ProcessBuilder("env", "HOME=" + this.directory, program.toString(), "-address",
				"127.0.0.1:" + this.erlangPort, "-R", "-e")
			.redirectErrorStream(true)
			.start();
		try (OutputStream input = call.getOutputStream()) {
			input.write(depthQuery(queue).getBytes(StandardCharsets.UTF_8));
		}
		String reply = new String(call.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		Matcher counts = DEPTH_REPLY.matcher(reply);
		if (!counts.matches()) {
			throw new IllegalStateException("RabbitMQ cannot count the messages of " + queue + ": " + reply);
		}
		return new Depth(Long.parseLong(counts.group(1)), Long.parseLong(counts.group(2)));
	}

	/**
	 * AMQP does not show unacknowledged messages. For a quorum queue, rabbitmqctl and the
	 * management API show statistics, which can be seconds old.
	 */
	private static String depthQuery(String queue) {
		return """
				{ok, Queue} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"%s">>)),
				case amqqueue:get_type(Queue) of
				  rabbit_quorum_queue ->
				    {ok, {_, Counts}, _} = ra:local_query(amqqueue:get_pid(Queue), fun(State) ->
				      {rabbit_fifo:query_messages_ready(State), rabbit_fifo:query_messages_checked_out(State)} end),
				    Counts;
				  rabbit_classic_queue ->
				    [{_, Ready}, {_, Delivered}] = rabbit_amqqueue:info(Queue, [messages_ready, messages_unacknowledged]),
				    {Ready, Delivered}
				end.
				"""
			.formatted(queue);
	}

	@Override
	public void close() {
		this.process.kill();
		this.names.kill();
		ServerProcess.deleteDirectory(this.directory);
	}

	public record Depth(long ready, long unacknowledged) {

		public long total() {
			return this.ready + this.unacknowledged;
		}

	}

}
