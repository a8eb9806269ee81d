package org.lockspring.testing;

import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/**
 * A server as a process of its own, in a directory of its own. Killed at the latest when
 * the JVM ends.
 */
final class ServerProcess {

	private static final int NOBODY = 65534;

	private static final Set<ServerProcess> alive = ConcurrentHashMap.newKeySet();

	private static final Set<Path> directories = ConcurrentHashMap.newKeySet();

	static {
		Runtime.getRuntime().addShutdownHook(new Thread(() -> {
			alive.forEach(ServerProcess::kill);
			directories.forEach(ServerProcess::deleteDirectory);
		}, "kill-servers"));
	}

	private final Process process;

	private final Path log;

	private ServerProcess(Process process, Path log) {
		this.process = process;
		this.log = log;
	}

	/**
	 * Start a process. What it prints goes to {@code server.log} in the directory.
	 */
	static ServerProcess start(Path directory, List<String> command) {
		Path log = directory.resolve("server.log");
		try {
			Process process = new ProcessBuilder(command).directory(directory.toFile())
				.redirectErrorStream(true)
				.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
				.start();
			ServerProcess server = new ServerProcess(process, log);
			alive.add(server);
			Watchdog.watch(process.pid());
			return server;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Start a program that refuses to run as root. If the tests run as root, the user
	 * {@code nobody} runs it and gets the directory.
	 */
	static ServerProcess startUnprivileged(Path directory, List<String> command) {
		if (!"root".equals(System.getProperty("user.name"))) {
			return start(directory, command);
		}
		try {
			Files.setAttribute(directory, "unix:uid", NOBODY);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		// Unlike su, setpriv becomes the program, so that signals reach it
		Stream<String> asNobody = Stream.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups");
		return start(directory, Stream.concat(asNobody, command.stream()).toList());
	}

	/**
	 * Create a directory that is deleted when the JVM ends.
	 */
	static Path newDirectory(String prefix) {
		try {
			Path directory = Files.createTempDirectory(prefix);
			directories.add(directory);
			Watchdog.deleteAtTheEnd(directory);
			return directory;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	static void deleteDirectory(Path directory) {
		try {
			FileSystemUtils.deleteRecursively(directory);
			directories.remove(directory);
		}
		catch (IOException ex) {
			// A process that is just ending may still write: the next try is at the JVM's
			// end
		}
	}

	static @Nullable Path findOnPath(String program) {
		for (String directory : (System.getenv("PATH") + ":/usr/sbin:/usr/local/sbin").split(File.pathSeparator)) {
			Path candidate = Path.of(directory, program);
			if (Files.isExecutable(candidate)) {
				return candidate;
			}
		}
		return null;
	}

	/**
	 * Ask a program for its version.
	 */
	static String version(String program) {
		Path directory = newDirectory("version");
		ServerProcess process = start(directory, List.of(program, "--version"));
		process.await(Duration.ofSeconds(30), () -> false);
		String answer = process.log();
		process.kill();
		deleteDirectory(directory);
		Matcher matcher = Pattern.compile("\\d+(\\.\\d+)+").matcher(answer);
		if (!matcher.find()) {
			throw new IllegalStateException(program + " does not tell its version: " + answer);
		}
		return matcher.group();
	}

	/**
	 * Wait until a condition holds.
	 * @return whether it does; {@code false} after the timeout, or when the process ended
	 */
	boolean await(Duration timeout, BooleanSupplier condition) {
		long start = System.nanoTime();
		while (System.nanoTime() - start < timeout.toNanos()) {
			// Its last output may be what the condition waits for
			boolean ended = !this.process.isAlive();
			if (condition.getAsBoolean()) {
				return true;
			}
			if (ended) {
				return false;
			}
			Pause.after(Duration.ofNanos(System.nanoTime() - start));
		}
		return false;
	}

	/** Write a line to the process's standard input. */
	void send(String line) {
		try {
			BufferedWriter input = this.process.outputWriter(StandardCharsets.UTF_8);
			input.append(line).append('\n').flush();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	long pid() {
		return this.process.pid();
	}

	boolean isAlive() {
		return this.process.isAlive();
	}

	/**
	 * Send a signal.
	 * @param name for example {@code STOP}, which has taken effect when this method
	 * returns
	 */
	void signal(String name) {
		try {
			int exit = new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid()).start().waitFor();
			if (exit != 0) {
				throw new IllegalStateException("Process " + pid() + " did not take signal " + name);
			}
			Path threads = Path.of("/proc", String.valueOf(pid()), "task");
			if (name.equals("STOP") && Files.exists(threads)) {
				await(Duration.ofMinutes(1), () -> areStopped(threads));
			}
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException(ex);
		}
	}

	private static boolean areStopped(Path threads) {
		try (Stream<Path> all = Files.list(threads)) {
			for (Path thread : all.toList()) {
				if (!Files.readString(thread.resolve("stat")).contains(") T ")) {
					return false;
				}
			}
			return true;
		}
		catch (IOException ex) {
			// A thread has ended meanwhile
			return false;
		}
	}

	/**
	 * Kill with signal 9, which also ends a stopped process, and wait for the end.
	 */
	void kill() {
		this.process.destroyForcibly();
		try {
			if (!this.process.waitFor(1, TimeUnit.MINUTES)) {
				throw new IllegalStateException("Process " + pid() + " survives");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		if (alive.remove(this)) {
			Watchdog.forget(pid());
		}
	}

	String log() {
		try {
			// Unlike readString, this accepts a character that is only half written
			return new String(Files.readAllBytes(this.log), StandardCharsets.UTF_8);
		}
		catch (IOException ex) {
			return "";
		}
	}

}
