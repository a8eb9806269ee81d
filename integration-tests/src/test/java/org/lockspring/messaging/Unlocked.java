package org.lockspring.messaging;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import org.junit.jupiter.api.function.Executable;
import org.slf4j.LoggerFactory;

import org.springframework.context.ApplicationContext;

/**
 * Listeners without any lock, which note all that happens to them. They do not start by
 * themselves, so that their batches are the same in each run.
 */
abstract class Unlocked extends AppenderBase<ILoggingEvent> {

	static final List<String> SIDES = List.of("with", "without");

	private final Map<String, List<String>> deliveries = new ConcurrentHashMap<>();

	private final Map<String, Integer> errors = new ConcurrentHashMap<>();

	static Stream<String> queues(List<String> kinds) {
		return SIDES.stream().flatMap((side) -> kinds.stream().map((kind) -> side + "-" + kind));
	}

	/** Return two batches of four. No later acknowledgment covers the last failures. */
	static List<String> messages(String kind, long seed) {
		List<String> fates = new ArrayList<>(List.of("good", "good", "good", "flaky", "declined"));
		Collections.shuffle(fates, new Random(seed + kind.hashCode()));
		fates.addAll(List.of("poison", "poison", "poison"));
		return IntStream.range(0, fates.size()).mapToObj((i) -> kind + ":" + i + fates.get(i)).toList();
	}

	/** Return the kinds of its listeners, each of which has a queue. */
	abstract List<String> kinds();

	/** Return the classes of all that can be hooked into the containers. */
	abstract List<String> hooks(ApplicationContext context);

	/** Handle a message, and return whether this is its first delivery. */
	final boolean handle(String message) {
		List<String> earlier = of(message);
		boolean first = !earlier.contains(message);
		earlier.add(message);
		if (message.endsWith("poison") || (message.endsWith("flaky") && first)) {
			throw new IllegalStateException(message);
		}
		return first;
	}

	final List<String> of(String message) {
		return this.deliveries.computeIfAbsent(message.substring(0, message.indexOf(':')),
				(kind) -> new CopyOnWriteArrayList<>());
	}

	/**
	 * Return the deliveries of each kind in their order, and the ERRORs of each logger.
	 */
	final Map<String, Object> observe(Executable run) throws Throwable {
		Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
		start();
		root.addAppender(this);
		try {
			run.execute();
		}
		finally {
			root.detachAppender(this);
		}
		Map<String, Object> facts = new TreeMap<>(this.deliveries);
		facts.putAll(this.errors);
		return facts;
	}

	@Override
	protected void append(ILoggingEvent event) {
		if (event.getLevel().equals(Level.ERROR) && event.getThreadName().startsWith("unlocked")) {
			this.errors.merge(event.getLoggerName(), 1, Integer::sum);
		}
	}

}
