package org.lockspring.testing;

import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * A class of the tests as a program in a JVM of its own, with the class path of this one.
 * Killed when it is closed, at the latest when this JVM ends.
 */
public final class TestJvm implements AutoCloseable {

	/**
	 * How long to wait for a program. It only detects a hang: beside other tests, a start
	 * alone can take more than a minute.
	 */
	public static final Duration PATIENCE = Duration.ofMinutes(3);

	private static final String CLASS_PATH = System.getProperty("java.class.path");

	private static final List<String> SERIAL_GC = List.of("-XX:+UseSerialGC", "-XX:MetaspaceSize=512m");

	/** These save processor time at the start. A full run verifies all bytecode. */
	private static final List<String> QUICK_START = Repetitions.isFull() ? SERIAL_GC
			: Stream
				.concat(SERIAL_GC.stream(),
						Stream.of("-Xmn256m", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"))
				.toList();

	private final Path directory = ServerProcess.newDirectory("jvm");

	private final ServerProcess process;

	private TestJvm(List<String> launcher, List<String> options, List<String> classes, Class<?> program,
			List<String> arguments) {
		List<String> command = new ArrayList<>(launcher);
		// Boot looks for a compose file wherever its support is there, except in tests
		command.addAll(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-XX:TieredStopAtLevel=1", "-Xshare:auto", "-Dspring.docker.compose.enabled=false"));
		command.addAll(options);
		command.addAll(classes);
		command.add(program.getName());
		command.addAll(arguments);
		this.process = ServerProcess.start(this.directory, command);
	}

	/**
	 * Start a program.
	 * @param program has a {@code main} method
	 * @param arguments what it gets
	 * @return a JVM that has just been started
	 */
	public static TestJvm start(Class<?> program, String... arguments) {
		return new TestJvm(List.of(), QUICK_START, ClassArchive.options(CLASS_PATH), program, List.of(arguments));
	}

	/**
	 * Start a program with some of the libraries only.
	 * @param libraries which jars it has, by the names of their files
	 * @param program has a {@code main} method
	 * @param arguments what it gets
	 * @return a JVM that has just been started
	 */
	public static TestJvm start(Predicate<String> libraries, Class<?> program, String... arguments) {
		String classPath = Arrays.stream(CLASS_PATH.split(File.pathSeparator))
			.filter((entry) -> !entry.endsWith(".jar") || libraries.test(Path.of(entry).getFileName().toString()))
			.collect(Collectors.joining(File.pathSeparator));
		return new TestJvm(List.of(), SERIAL_GC, List.of("-cp", classPath), program, List.of(arguments));
	}

	/**
	 * Start a program with another class path.
	 * @param classPath the whole class path
	 * @param program has a {@code main} method
	 * @param arguments what it gets
	 * @return a JVM that has just been started
	 */
	public static TestJvm start(String classPath, Class<?> program, List<String> arguments) {
		return new TestJvm(List.of(), SERIAL_GC, List.of("-cp", classPath), program, arguments);
	}

	/**
	 * Start a program with another class path, unless the order of that path is under
	 * test. Only a full run verifies the bytecode.
	 */
	public static TestJvm startUnverified(String classPath, Class<?> program, List<String> arguments) {
		return new TestJvm(List.of(), QUICK_START, ClassArchive.options(classPath), program, arguments);
	}

	/**
	 * Start a program with options, and with a clock of its own if it shall have one.
	 * @param clock its wall clock; {@code null} for the machine's
	 * @param options options of the JVM, for example {@code -Xmx64m}
	 * @param program has a {@code main} method
	 * @param arguments what it gets
	 * @return a JVM that has just been started
	 */
	public static TestJvm start(@Nullable SteppedClock clock, List<String> options, Class<?> program,
			List<String> arguments) {
		return new TestJvm(launcher(clock), options, List.of("-cp", CLASS_PATH), program, arguments);
	}

	/**
	 * Start a JVM in its own session, which gets its own share of the processors on
	 * Linux.
	 */
	public static TestJvm startInOwnSession(@Nullable SteppedClock clock, List<String> options, Class<?> program,
			List<String> arguments) {
		List<String> launcher = new ArrayList<>(List.of("setsid"));
		launcher.addAll(launcher(clock));
		return new TestJvm(launcher, options, List.of("-cp", CLASS_PATH), program, arguments);
	}

	private static List<String> launcher(@Nullable SteppedClock clock) {
		return (clock != null) ? clock.command() : List.of();
	}

	/**
	 * Wait until a condition holds.
	 * @param timeout the longest wait
	 * @param condition asked again and again
	 * @throws IllegalStateException with the output if it does not, or the program ended
	 */
	public void await(Duration timeout, BooleanSupplier condition) {
		if (!this.process.await(timeout, condition)) {
			throw failure("The program does not get there");
		}
	}

	/**
	 * Wait until the program has printed something.
	 * @param text what it prints
	 */
	public void awaitOutput(String text) {
		await(PATIENCE, () -> output().contains(text));
	}

	/**
	 * Return what the program has printed so far, to both of its streams.
	 * @return all of the output
	 */
	public String output() {
		return this.process.log();
	}

	/** Write a line to the program's standard input, in UTF-8. */
	public void send(String line) {
		this.process.send(line);
	}

	/** Stop all of its threads with SIGSTOP: connections stay open. */
	public void pause() {
		this.process.signal("STOP");
	}

	/** Let it go on after {@link #pause()}. */
	public void resume() {
		this.process.signal("CONT");
	}

	/** Have it add to its output what all of its threads do. */
	public void dumpThreads() {
		this.process.signal("QUIT");
	}

	/** Ask the program to end, with SIGTERM. */
	public void terminate() {
		this.process.signal("TERM");
	}

	/**
	 * Wait for the end of the program.
	 * @throws IllegalStateException with the output if it still runs
	 */
	public void awaitEnd() {
		this.process.await(PATIENCE, () -> !isAlive());
		if (isAlive()) {
			throw failure("The program still runs");
		}
	}

	/**
	 * Describe a failure by the program's output. If it still runs, those of its threads
	 * that are in our code come first.
	 */
	public IllegalStateException failure(String problem) {
		int printed = output().length();
		if (isAlive()) {
			dumpThreads();
			// A paused program prints nothing
			this.process.await(Duration.ofSeconds(30), () -> output().indexOf("JNI global refs", printed) >= 0);
		}
		String threads = Arrays.stream(output().substring(printed).split("\n\n"))
			.filter((thread) -> thread.contains("at org.lockspring."))
			.collect(Collectors.joining("\n"));
		return new IllegalStateException("%s.%n%s%nIts output: %s".formatted(problem, threads, output()));
	}

	public boolean isAlive() {
		return this.process.isAlive();
	}

	/** Kill with signal 9 and wait for the end. */
	public void kill() {
		this.process.kill();
	}

	@Override
	public void close() {
		kill();
		ServerProcess.deleteDirectory(this.directory);
	}

}
