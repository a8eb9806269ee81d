package org.lockspring.upgrade;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

import org.lockspring.upgrade.SmallProgram.Aspect;
import org.lockspring.upgrade.SmallProgram.Backend;
import org.lockspring.upgrade.SmallProgram.Call;
import org.lockspring.upgrade.SmallProgram.Data;
import org.lockspring.upgrade.SmallProgram.Entry;
import org.lockspring.upgrade.SmallProgram.Holder;
import org.lockspring.upgrade.SmallProgram.Kind;
import org.lockspring.upgrade.SmallProgram.Lock;
import org.lockspring.upgrade.SmallProgram.Option;
import org.lockspring.upgrade.SmallProgram.Outcome;

/** Generates programs from a seed. */
final class SmallPrograms {

	private final SplittableRandom random;

	private SmallPrograms(long seed) {
		this.random = new SplittableRandom(seed);
	}

	static List<SmallProgram> generate(long seed, int count) {
		return Stream.generate(new SmallPrograms(seed)::next).filter(SmallPrograms::isValid).limit(count).toList();
	}

	private SmallProgram next() {
		Set<Option> options = EnumSet.noneOf(Option.class);
		Stream.of(Option.SKIP, Option.TRANSACTIONAL).filter((option) -> oneIn(2)).forEach(options::add);
		Stream.of(Option.MIN_HOLD, Option.PRE_AUTHORIZE, Option.POST_AUTHORIZE, Option.VALIDATED)
			.filter((option) -> oneIn(4))
			.forEach(options::add);
		if (oneIn(3)) {
			options.add(any(Option.CACHE_PUT, Option.CACHE_PUT, Option.CACHE_EVICT, Option.CACHEABLE));
		}
		if (oneIn(4)) {
			options.add(any(Option.SPRING_RETRY, Option.CORE_RETRY));
		}
		Stream.of(Option.CIRCUIT_BREAKER, Option.TIMED).filter((option) -> oneIn(6)).forEach(options::add);
		List<Aspect> aspects = Stream.of(Kind.values())
			.filter((kind) -> kind != Kind.EACH_TENANT && oneIn(7))
			.map((kind) -> new Aspect(kind, any(0, 1000, -1)))
			.toList();
		Data data = oneIn(6) ? any(Data.values()) : Data.SQL;
		List<Outcome> outcomes = outcomes(options, data);
		List<Call> calls = Stream.generate(() -> new Call(outcomes.get(this.random.nextInt(outcomes.size())), oneIn(5)))
			.limit(4)
			.toList();
		return new SmallProgram(oneIn(2) ? Entry.METHOD : any(Entry.values()), any(Backend.values()),
				any(Lock.values()), data, oneIn(8) ? any(Holder.values()) : Holder.NO_LEASE, List.copyOf(options),
				aspects, calls);
	}

	private static List<Outcome> outcomes(Set<Option> options, Data data) {
		List<Outcome> outcomes = new ArrayList<>(
				List.of(Outcome.DONE, Outcome.DONE, Outcome.FAILED, Outcome.FAILED_ONCE, Outcome.COMMIT_FAILED));
		for (Option option : options) {
			switch (option) {
				case PRE_AUTHORIZE -> outcomes.add(Outcome.DENIED);
				case POST_AUTHORIZE -> outcomes.add(Outcome.RESULT_DENIED);
				case VALIDATED -> outcomes.add(Outcome.INVALID);
				case CACHE_PUT -> outcomes.add(Outcome.OVERTAKEN);
				default -> {
				}
			}
		}
		if (data != Data.SQL) {
			outcomes.addAll(List.of(Outcome.STALE, Outcome.STALE));
		}
		return outcomes;
	}

	private boolean oneIn(int cases) {
		return this.random.nextInt(cases) == 0;
	}

	@SafeVarargs
	private <T> T any(T... values) {
		return values[this.random.nextInt(values.length)];
	}

	/** Leave out what the library rejects, and what is wrong even without a lock. */
	private static boolean isValid(SmallProgram program) {
		boolean caches = Stream.of(Option.CACHE_PUT, Option.CACHE_EVICT, Option.CACHEABLE).anyMatch(program::has);
		if (program.isAsynchronous() && (program.isOnce() || program.isLockedByTransaction()
				|| program.data() != Data.SQL || caches || program.has(Kind.SWALLOWING) || program.has(Kind.REPLACING)
				|| program.has(Kind.REPEATING))) {
			return false;
		}
		if (program.entry() == Entry.MONO && program.has(Option.TRANSACTIONAL)) {
			return false;
		}
		if (program.entry() == Entry.TEMPLATE && program.isOnce()) {
			return false;
		}
		// The connection is open before the aspect could choose it
		if (program.has(Kind.TENANT) && (program.data() != Data.SQL || program.entry() == Entry.IN_TRANSACTION)) {
			return false;
		}
		if (program.lock() == Lock.AT_MOST_ONCE
				&& (program.entry() == Entry.IN_TRANSACTION || program.isLockedByTransaction())) {
			return false;
		}
		return !(program.has(Option.MIN_HOLD) && program.isLockedByTransaction());
	}

}
