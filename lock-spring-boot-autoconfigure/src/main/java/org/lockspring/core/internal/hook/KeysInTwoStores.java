package org.lockspring.core.internal.hook;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;

/**
 * The rule that one key must not be locked in both modes while they have different
 * stores. It remembers recent requests.
 */
public final class KeysInTwoStores {

	private static final Pattern PREFIX = Pattern.compile("[A-Za-z_-]{0,40}:?");

	private final String efficiencyStore;

	private final String correctnessStore;

	private final int capacity;

	private final Map<String, LockRequest> efficiency = new ConcurrentHashMap<>();

	private final Map<String, LockRequest> correctness = new ConcurrentHashMap<>();

	private KeysInTwoStores(String efficiencyStore, String correctnessStore, int capacity) {
		this.efficiencyStore = efficiencyStore;
		this.correctnessStore = correctnessStore;
		this.capacity = capacity;
	}

	/**
	 * Return the rule, unless the modes share a store.
	 * @param inTransactions whether locks for CORRECTNESS belong to transactions
	 * @param capacity how many keys of each mode to remember
	 */
	public static Optional<KeysInTwoStores> of(@Nullable LockBackend efficiency, @Nullable LockBackend correctness,
			boolean inTransactions, int capacity) {
		return (efficiency != null && (inTransactions || (correctness != null && !efficiency.equals(correctness))))
				? Optional.of(new KeysInTwoStores(efficiency.name(),
						(correctness != null) ? correctness.name() : "transaction", capacity))
				: Optional.empty();
	}

	public void remember(String key, LockRequest request) {
		Map<String, LockRequest> recent = (request.mode() == LockMode.EFFICIENCY) ? this.efficiency : this.correctness;
		if (recent.size() >= this.capacity) {
			recent.clear();
		}
		recent.put(key, request);
	}

	/** Compare a request with those of the other mode. */
	public Optional<Report> conflict(String key, LockRequest request) {
		return (request.mode() == LockMode.EFFICIENCY)
				? Optional.ofNullable(this.correctness.get(key)).map((other) -> describe(key, request, other))
				: Optional.ofNullable(this.efficiency.get(key)).map((other) -> describe(key, other, request));
	}

	private Report describe(String key, LockRequest efficiency, LockRequest correctness) {
		String name = efficiency.name().isEmpty() ? correctness.name() : efficiency.name();
		Matcher start = PREFIX.matcher(name.isEmpty() ? efficiency.key() : name);
		String prefix = start.lookingAt() ? start.group() : "";
		// The rest of a key may be the argument of a call
		String shown = !name.isEmpty() ? "the key " + LockRequest.describe(name)
				: prefix.endsWith(":") ? "a key that begins with '" + prefix + "'" : "a key";
		String subject = efficiency.caller().isEmpty() ? "LockTemplate" : efficiency.caller();
		// The bare ids of different tables can be equal by chance
		boolean error = key.chars().anyMatch(Character::isLetter);
		return new Report(Risk.KEY_IN_TWO_STORES, error, subject,
				"%s is locked for EFFICIENCY in '%s', but elsewhere for CORRECTNESS in '%s', so its %sholders do not exclude each other"
					.formatted(shown, this.efficiencyStore, this.correctnessStore,
							efficiency.shared() ? "shared and exclusive " : ""),
				efficiency.shared()
						? "Set lock.efficiency.backend and lock.correctness.backend to the same store, or use EFFICIENCY for its writers"
						: "Use mode = CORRECTNESS here too%s. If these are different locks, give them different keys"
							.formatted(correctness.caller().isEmpty() ? "" : ", as " + correctness.caller() + " does"))
			.named(List.of(prefix.endsWith(":") ? prefix + "*" : subject, subject, efficiency.name(),
					correctness.name(), efficiency.key()));
	}

}
