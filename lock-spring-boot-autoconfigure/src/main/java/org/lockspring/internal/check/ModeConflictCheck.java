package org.lockspring.internal.check;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.LockDefinitionValidator;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.ManagedLease;
import org.lockspring.internal.NamedLockListener;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;

/**
 * Reports a key that is locked in both modes while the modes have different backends, so
 * that its holders do not exclude each other. Annotations are compared at startup. A call
 * is compared with recent calls of this process, which a fixed table remembers.
 */
public final class ModeConflictCheck
		implements LeaseParticipant, NamedLockListener, SmartInitializingSingleton, AopInfrastructureBean {

	private static final int SLOTS = 1024;

	/** With the slots, this bounds the memory. */
	private static final int MAX_KEY_LENGTH = 256;

	private static final Pattern INNERMOST_VALUE = Pattern.compile("\\{[^{}]*}");

	/** Stands for a computed part of a key. */
	private static final String VALUE = "\0";

	/** Such a key is written the same, but differs for each method. */
	private static final Pattern OF_THE_METHOD = Pattern
		.compile("\\{(root\\.)?(method|methodName|target|targetClass)\\b");

	private static final Pattern PREFIX = Pattern.compile("[A-Za-z_-]{0,40}:?");

	private final LockBackends backends;

	private final ObjectProvider<LockDefinitionValidator> definitions;

	private final Reporter reporter;

	private final boolean separate;

	/** The latest request for each hash of a key, in each mode. */
	private final AtomicReferenceArray<LockRequest> recent;

	public ModeConflictCheck(LockBackends backends, ObjectProvider<LockDefinitionValidator> definitions,
			Reporter reporter) {
		this.backends = backends;
		this.definitions = definitions;

		this.reporter = reporter;
		LockBackend efficiency = backends.efficiency();
		this.separate = efficiency != null && (backends.transactions() != null
				|| (backends.correctness() != null && !efficiency.equals(backends.correctness())));
		this.recent = new AtomicReferenceArray<>(this.separate ? 2 * SLOTS : 0);
	}

	@Override
	public void afterSingletonsInstantiated() {
		if (this.separate) {
			this.definitions.ifAvailable((declared) -> {
				MultiValueMap<String, LockRequest> efficiency = new LinkedMultiValueMap<>();
				declared.requests(LockMode.EFFICIENCY)
					.forEach((request) -> shapes(request).forEach((shape) -> efficiency.add(shape, request)));
				declared.requests(LockMode.CORRECTNESS)
					.forEach((request) -> shapes(request)
						.flatMap((shape) -> efficiency.getOrDefault(shape, List.of()).stream())
						.forEach((other) -> report(other, request)));
			});
		}
	}

	/** Return the keys of an annotation without the names of their parameters. */
	private static Stream<String> shapes(LockRequest request) {
		String shape = request.name();
		if (shape.equals(request.key())) {
			return Stream.of(shape);
		}
		if (OF_THE_METHOD.matcher(shape).find()) {
			return Stream.empty();
		}
		while (INNERMOST_VALUE.matcher(shape).find()) {
			shape = INNERMOST_VALUE.matcher(shape).replaceAll(VALUE);
		}
		// Without a constant part, only the names tell a job from an account
		return Pattern.compile(", ")
			.splitAsStream(shape)
			.map((key) -> key.chars().anyMatch(Character::isLetterOrDigit) ? key : request.name());
	}

	@Override
	public void acquired(ManagedLease lease) {
		// The lock of a sender is in the sender's store
		if (this.separate && !lease.isSent()) {
			compare(lease.request());
		}
	}

	@Override
	public void locked(LockLease lease) {
		if (this.separate) {
			compare(LockRequest.of(lease.key()).withMode(LockMode.CORRECTNESS));
		}
	}

	@Override
	public void holding(String key, String name) {
		if (this.separate) {
			compare(LockRequest.of(key).withCaller("NamedLocks"));
		}
	}

	private void compare(LockRequest request) {
		String key = request.key();
		if (key.length() > MAX_KEY_LENGTH) {
			return;
		}
		boolean efficiency = request.mode() == LockMode.EFFICIENCY;
		int slot = 2 * Math.floorMod(key.hashCode() ^ (key.hashCode() >>> 16), SLOTS) + (efficiency ? 0 : 1);
		LockRequest other = this.recent.get(slot ^ 1);
		if (other != null && other.key().equals(key)) {
			// Before it is remembered: a call that fails must not fail the other mode too
			report(efficiency ? request : other, efficiency ? other : request);
		}
		this.recent.lazySet(slot, request);
	}

	private void report(LockRequest efficiency, LockRequest correctness) {

		LockBackend strict = this.backends.correctness();
		String name = efficiency.name().isEmpty() ? correctness.name() : efficiency.name();
		Matcher start = PREFIX.matcher(name.isEmpty() ? efficiency.key() : name);
		String prefix = start.lookingAt() ? start.group() : "";
		// The rest of a key may be the argument of a call
		String shown = !name.isEmpty() ? "the key " + LockRequest.describe(name)
				: prefix.endsWith(":") ? "a key that begins with '" + prefix + "'" : "a key";
		this.reporter.report(new Report(Risk.KEY_IN_TWO_STORES, true,
				efficiency.caller().isEmpty() ? "LockTemplate" : efficiency.caller(),
				("%s is locked for EFFICIENCY in '%s', but elsewhere for CORRECTNESS in '%s', so its holders do not "
						+ "exclude each other")
					.formatted(shown, Objects.requireNonNull(this.backends.efficiency()).name(),
							(strict != null) ? strict.name() : "transaction"),
				("Use mode = CORRECTNESS here too%s. If these are different locks, give them different keys")
					.formatted(correctness.caller().isEmpty() ? "" : ", as " + correctness.caller() + " does"))
			.named(prefix + "*", efficiency.name(), correctness.name(), efficiency.key()));
	}

}
