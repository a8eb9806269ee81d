package org.lockspring.upgrade;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A small application that deposits into one account under a lock, and its calls.
 *
 * @param holder what happens to a lease that the application acquires at startup
 */
record SmallProgram(Entry entry, Backend backend, Lock lock, Data data, Holder holder, List<Option> options,
		List<Aspect> aspects, List<Call> calls) {

	/** Parse words in any order, as {@link #toString()} prints them. */
	static SmallProgram parse(String line) {
		String[] parts = line.split(":", 2);
		List<String> words = List.of(parts[0].split(" "));
		List<Aspect> aspects = words.stream().filter((word) -> word.contains("@")).map(Aspect::parse).toList();
		return new SmallProgram(first(words, Entry.values()), first(words, Backend.values()),
				first(words, Lock.values()), first(words, Data.values()), first(words, Holder.values()),
				all(words, Option.values()), aspects, Stream.of(parts[1].strip().split(" ")).map(Call::parse).toList());
	}

	/** The first constant is the default. */
	private static <T extends Enum<T>> T first(List<String> words, T[] values) {
		return all(words, values).stream().findFirst().orElse(values[0]);
	}

	private static <T extends Enum<T>> List<T> all(List<String> words, T[] values) {
		return Stream.of(values).filter((value) -> words.contains(value.name())).toList();
	}

	boolean has(Option option) {
		return this.options.contains(option);
	}

	boolean has(Kind kind) {
		return this.aspects.stream().anyMatch((aspect) -> aspect.kind() == kind);
	}

	boolean isRouted() {
		return has(Kind.TENANT) || has(Kind.EACH_TENANT);
	}

	boolean isOnce() {
		return Set.of(Lock.ONCE, Lock.PERIODIC, Lock.AT_MOST_ONCE).contains(this.lock);
	}

	boolean isAsynchronous() {
		return this.entry == Entry.FUTURE || this.entry == Entry.MONO;
	}

	boolean isLockedByTransaction() {
		return this.backend == Backend.TRANSACTION && this.lock != Lock.EFFICIENCY;
	}

	/** Return the source of the bean with the locked method. */
	String source(String name) {
		List<String> annotations = new ArrayList<>();
		if (this.entry != Entry.TEMPLATE) {
			annotations.add("@DistributedLock(key = \"account\", %s%s%s)".formatted(this.lock.attributes,
					has(Option.SKIP) ? ", onBusy = OnBusy.SKIP" : "",
					has(Option.MIN_HOLD) ? ", minHold = \"5m\"" : ""));
		}
		this.options.forEach((option) -> annotations.add(option.annotation));
		return """
				package org.lockspring.upgrade;
				import org.lockspring.LockMode;
				import org.lockspring.annotation.*;
				import org.springframework.cache.annotation.*;
				import org.springframework.security.access.prepost.*;
				%s
				public class %s extends Deposits {
					%s
					public %s deposit(%s int amount) { return %s; }
				}
				""".formatted(has(Option.VALIDATED) ? "@org.springframework.validation.annotation.Validated" : "", name,
				String.join("\n\t", annotations), this.entry.type,
				has(Option.VALIDATED) ? "@jakarta.validation.constraints.Positive" : "", this.entry.body);
	}

	@Override
	public String toString() {
		return Stream
			.of(List.of(this.entry, this.backend, this.lock, this.data, this.holder), this.options, this.aspects)
			.flatMap(List::stream)
			.map(Object::toString)
			.collect(Collectors.joining(" ")) + ": "
				+ this.calls.stream().map(Call::toString).collect(Collectors.joining(" "));
	}

	enum Entry {

		METHOD("String", "add(amount)"),

		/** A caller whose transaction is open. */
		IN_TRANSACTION("String", "add(amount)"),

		/** The caller uses {@code LockTemplate}, and the method has no lock. */
		TEMPLATE("String", "add(amount)"),

		FUTURE("java.util.concurrent.CompletableFuture<String>",
				"java.util.concurrent.CompletableFuture.completedFuture(add(amount))"),

		MONO("reactor.core.publisher.Mono<String>", "reactor.core.publisher.Mono.just(add(amount))");

		private final String type;

		private final String body;

		Entry(String type, String body) {
			this.type = type;
			this.body = body;
		}

	}

	enum Backend {

		JDBC, REDIS, TRANSACTION

	}

	enum Lock {

		CORRECTNESS("mode = LockMode.CORRECTNESS"),

		EFFICIENCY("mode = LockMode.EFFICIENCY"),

		ONCE("mode = LockMode.CORRECTNESS, once = \"forever\""),

		PERIODIC("mode = LockMode.CORRECTNESS, once = \"3000d\""),

		AT_MOST_ONCE("mode = LockMode.CORRECTNESS, once = \"forever\", repeatFailed = false");

		private final String attributes;

		Lock(String attributes) {
			this.attributes = attributes;
		}

	}

	/** With JPA, each call has read the account before, as with open-in-view. */
	enum Data {

		SQL, JPA, JPA_IDLE_INTERCEPTOR, JPA_DECODING_INTERCEPTOR

	}

	enum Holder {

		NO_LEASE, CLOSED_ON_DESTROY, CLOSED_ON_STOP, CLOSED_AFTER_FAILED_START, NEVER_CLOSED

	}

	enum Option {

		SKIP(""),

		MIN_HOLD(""),

		TRANSACTIONAL("@org.springframework.transaction.annotation.Transactional"),

		PRE_AUTHORIZE("@PreAuthorize(\"@script.allowsCall()\")"),

		POST_AUTHORIZE("@PostAuthorize(\"@script.allowsResult()\")"),

		CACHE_PUT("@CachePut(cacheNames = \"balances\", key = \"'account'\")"),

		CACHE_EVICT("@CacheEvict(cacheNames = \"balances\", key = \"'account'\")"),

		CACHEABLE("@Cacheable(cacheNames = \"balances\", key = \"#p0\")"),

		SPRING_RETRY("@org.springframework.retry.annotation.Retryable("
				+ "backoff = @org.springframework.retry.annotation.Backoff(1))"),

		CORE_RETRY("@org.springframework.resilience.annotation.Retryable(maxRetries = 2, delay = 1)"),

		CIRCUIT_BREAKER("@io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker(name = \"account\")"),

		TIMED("@io.micrometer.core.annotation.Timed(\"deposit\")"),

		VALIDATED("");

		private final String annotation;

		Option(String annotation) {
			this.annotation = annotation;
		}

	}

	/** The names of the classes in {@link Aspects}. */
	enum Kind {

		BEFORE, AFTER, AFTER_RETURNING, AFTER_THROWING, AROUND, SWALLOWING, TRANSLATING, REPLACING, REPEATING, TENANT,
		NESTING, EACH_TENANT

	}

	/**
	 * An aspect of the application.
	 *
	 * @param order 0 precedes Spring Security, 1000 follows it, and -1 stands for none
	 */
	record Aspect(Kind kind, int order) {

		static Aspect parse(String word) {
			String[] parts = word.split("@", 2);
			return new Aspect(Kind.valueOf(parts[0]), parts[1].isEmpty() ? -1 : Integer.parseInt(parts[1]));
		}

		@Override
		public String toString() {
			return this.kind + "@" + ((this.order < 0) ? "" : this.order);
		}

	}

	/** What happens to a call, unless it is a duplicate. */
	enum Outcome {

		DONE, DENIED, RESULT_DENIED, INVALID, FAILED, FAILED_ONCE, COMMIT_FAILED,

		/** A rival deposits 10 before the lock. */
		STALE,

		/** A rival tries to deposit 10 before the call has cached its result. */
		OVERTAKEN

	}

	record Call(Outcome outcome, boolean busy) {

		static Call parse(String word) {
			return new Call(Outcome.valueOf(word.replace("+BUSY", "")), word.endsWith("+BUSY"));
		}

		@Override
		public String toString() {
			return this.outcome + (this.busy ? "+BUSY" : "");
		}

	}

}
