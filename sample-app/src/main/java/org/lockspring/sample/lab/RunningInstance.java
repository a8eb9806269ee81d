package org.lockspring.sample.lab;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

import tools.jackson.databind.json.JsonMapper;

/**
 * An {@link Instance} that the laboratory has started. Its events become part of the run.
 */
final class RunningInstance implements AutoCloseable {

	private static final int MAX_LOG = 2000;

	static final boolean WINDOWS = File.separatorChar == '\\';

	private final Run run;

	private final Lane lane;

	private final ChildJvm jvm;

	/** The first lines that are not events: the reason if the instance fails. */
	private final StringJoiner log = new StringJoiner(" ", "An instance has failed: ", "");

	private volatile boolean closed;

	RunningInstance(Run run, Lane lane, Map<String, ?> properties) throws IOException {
		this.run = run;
		this.lane = lane;
		this.jvm = new ChildJvm(Instance.class, List.of(lane.id()), properties, this::read, this::onEnd);
	}

	private void read(String line) {
		if (line.startsWith("{")) {
			this.run.publish(JsonMapper.shared().readValue(line, Event.class));
		}
		else if (this.log.length() < MAX_LOG) {
			this.log.add(line);
		}
	}

	private void onEnd() {
		if (!this.closed) {
			this.run.fail(this.log.toString());
		}
	}

	/**
	 * Let the instance run one of the {@link Tasks}.
	 */
	void begin(String task, String argument) {
		begin(1, task, argument);
	}

	/**
	 * Let several callers repeat a task until the instance {@linkplain #goOn() goes on}.
	 */
	void begin(int callers, String task, String argument) {
		this.run.requireShown(task);
		this.jvm.send("%d %s %s".formatted(callers, task, argument));
	}

	/**
	 * End the pause of the current task, and have no pause in later ones.
	 */
	void goOn() {
		this.jvm.send(Instance.GO_ON);
	}

	/**
	 * Stop the process until the result is closed. On Windows, only the task stands
	 * still, in its pause.
	 */
	Closeable stop() throws IOException {
		Closeable stopped = WINDOWS ? () -> {
		} : this.jvm.stop();
		publish("paused", WINDOWS ? "Is held at a line of its code, since Windows cannot stop a process"
				: "The process is stopped with SIGSTOP");
		return () -> {
			publish("resumed", "Goes on, and knows nothing of the pause");
			stopped.close();
		};
	}

	private void publish(String kind, String text) {
		this.run.publish(kind, this.lane.id(), text, Map.of());
	}

	/**
	 * Wait for the first event of a kind that happens to this instance.
	 */
	Event await(String kind) {
		return this.run.await((event) -> event.kind().equals(kind) && this.lane.id().equals(event.lane()));
	}

	/**
	 * Wait until the database has accepted or refused the first write of this instance.
	 */
	Event awaitFirstWrite() {
		return this.run.await((event) -> this.lane.id().equals(event.details().get("from")));
	}

	Event awaitAcceptedWrite() {
		return this.run.await(
				(event) -> event.kind().equals("write-accepted") && this.lane.id().equals(event.details().get("from")));
	}

	@Override
	public String toString() {
		return this.lane.name();
	}

	@Override
	public void close() {
		this.closed = true;
		this.jvm.close();
	}

}
