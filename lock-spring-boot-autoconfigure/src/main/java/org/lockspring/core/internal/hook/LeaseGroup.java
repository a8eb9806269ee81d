package org.lockspring.core.internal.hook;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;

/**
 * The leases of one call with several keys. Participants learn of each, but can leave
 * work that serves all of them until after the last one.
 */
public final class LeaseGroup {

	private static final ThreadLocal<@Nullable Turn> current = new ThreadLocal<>();

	private final Map<Object, Work> postponed = new LinkedHashMap<>(2);

	/** Notify participants of all leases of a call, and then run what they postpone. */
	public static <L extends LockLease> void forEach(List<L> leases, Consumer<L> notification) {
		if (leases.size() == 1) {
			notification.accept(leases.get(0));
			return;
		}
		LeaseGroup group = new LeaseGroup();
		leases.forEach((lease) -> group.add(lease, () -> notification.accept(lease)));
		group.finish();
	}

	/**
	 * Run work once, after the last lease of a call. It does not run if the call fails
	 * before that.
	 * @param subject identifies the work
	 * @param work receives all leases for which it was postponed
	 * @return {@code false} if the lease is in no group, so that the work will not run
	 */
	public static boolean postpone(Object subject, LockLease lease, Consumer<List<LockLease>> work) {
		Turn turn = current.get();
		// A participant may acquire a lock of its own
		if (turn == null || !turn.lease().equals(lease)) {
			return false;
		}
		turn.group().postponed.computeIfAbsent(subject, (absent) -> new Work(work, new ArrayList<>()))
			.leases()
			.add(lease);
		return true;
	}

	/** Notify participants of one lease. If that fails, its work is dropped. */
	public void add(LockLease lease, Runnable notification) {
		Turn outer = current.get();
		current.set(new Turn(this, lease));
		try {
			notification.run();
		}
		catch (Throwable ex) {
			this.postponed.values().forEach((work) -> work.leases().remove(lease));
			this.postponed.values().removeIf((work) -> work.leases().isEmpty());
			throw ex;
		}
		finally {
			current.set(outer);
		}
	}

	/** Run the postponed work. */
	public void finish() {
		this.postponed.values().forEach((work) -> work.action().accept(work.leases()));
	}

	private record Turn(LeaseGroup group, LockLease lease) {
	}

	private record Work(Consumer<List<LockLease>> action, List<LockLease> leases) {
	}

}
