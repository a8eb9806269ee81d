package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;
import org.lockspring.backend.LockBackend;
import org.lockspring.internal.HostName;

/**
 * Creates the owners of entries. An owner is unique, and also tells whoever reads the
 * store which instance holds a lock:
 * {@code orders@host-3 (pid 17) since 2026-01-31T03:00:00Z 5e1f...}. Stores compare the
 * whole text.
 * <p>
 * An owner may be created on the event loop of a client, which must not wait for a secure
 * random number. It is therefore derived from one such number and a counter.
 */
public final class Owners implements Supplier<String> {

	private static final Pattern OWNER = Pattern
		.compile("(.+) since (\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\dZ) \\S+");

	private final String instance;

	private volatile Second latest = new Second(0, "");

	private volatile UUID seed = UUID.randomUUID();

	private final AtomicLong count = new AtomicLong();

	public Owners(String instance) {
		this.instance = instance;
	}

	/** Differ from other processes that were restored from the same checkpoint. */
	public void reseed() {
		this.seed = UUID.randomUUID();
	}

	@Override
	public String get() {
		long now = System.currentTimeMillis() / 1000;
		Second second = this.latest;
		if (second.number != now) {
			second = new Second(now, this.instance + " since " + Instant.ofEpochSecond(now) + " ");
			this.latest = second;
		}
		UUID random = this.seed;
		// The time separates copies of a virtual machine, which nobody reseeds
		return second.text + new UUID(random.getMostSignificantBits() ^ System.nanoTime(),
				random.getLeastSignificantBits() + this.count.incrementAndGet());
	}

	/** Return the holder that an owner names. */
	public static LockHolder holder(String owner, @Nullable Duration remaining) {
		Duration left = (remaining != null) ? remaining.truncatedTo(ChronoUnit.MILLIS) : null;
		String name = NamedOwner.name(owner);
		if (name != null) {
			return new LockHolder(LockHolder.UNKNOWN, null, left, name,
					(left != null) ? Instant.now().plus(left) : null);
		}
		if (LockBackend.isReaders(owner)) {
			return new LockHolder(LockBackend.READERS, null, left);
		}
		Matcher matcher = OWNER.matcher(owner);
		return matcher.matches() ? new LockHolder(matcher.group(1), Instant.parse(matcher.group(2)), left)
				: new LockHolder(LockHolder.UNKNOWN, null, left);
	}

	/** Return the name of an instance that has none, in printable ASCII. */
	public static String instance(String application) {
		return "%.100s@%.60s (pid %d)".formatted(application, HostName.get(), ProcessHandle.current().pid())
			.replaceAll("[^ -~]", "?");
	}

	/** Formatting the time takes longer than the rest, so it happens once a second. */
	private record Second(long number, String text) {

	}

}
