package org.lockspring.sample.lab;

import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.fencing.FencingToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reports to the laboratory what happens in an instance. Each event is one line of the
 * standard output.
 */
class Reporter implements LeaseParticipant {

	private final JsonMapper json = JsonMapper.shared();

	private final String lane;

	private volatile boolean reportsLocks = true;

	Reporter(String lane) {
		this.lane = lane;
	}

	@Override
	public @Nullable Consumer<LeaseEvent> observe(LockRequest request, String backend) {
		AtomicBoolean lost = new AtomicBoolean();
		return !this.reportsLocks ? null : (event) -> {
			if (lost.get()) {
				return; // what follows has no meaning
			}
			lost.set(event == LeaseEvent.LOST || event == LeaseEvent.STALE);
			switch (event) {
				case WAITING -> reportLock("waiting", "Asks for the lock", request.key());
				case BUSY -> reportLock("busy", "Gives up, because the lock is busy", request.key());
				case UNAVAILABLE -> reportLock("busy", "Gets no lock, because the store grants none", request.key());
				case RELEASED -> reportLock("released", "Releases the lock", request.key());
				case LOST, STALE -> reportLock("lost", "Notices that it has lost the lock", request.key());
				default -> {
					// Has no place in the picture
				}
			}
		};
	}

	/**
	 * Report no events of locks any more, since there will be too many.
	 */
	void ignoreLocks() {
		this.reportsLocks = false;
	}

	@Override
	public void acquired(LockLease lease) {
		locked(lease);
	}

	@Override
	public void locked(LockLease lease) {
		FencingToken token = lease.fencingToken();
		if (token != null) {
			report("acquired", this.lane, "Holds the lock with token " + token.value(),
					Map.of("lock", lease.key(), "token", token.value()));
		}
		else if (this.reportsLocks) {
			reportLock("acquired", "Holds the lock", lease.key());
		}
	}

	private void reportLock(String kind, String text, String key) {
		report(kind, this.lane, text, Map.of("lock", key));
	}

	/**
	 * Report something that concerns only this instance.
	 */
	void report(String kind, String text) {
		report(kind, this.lane, text, Map.of());
	}

	/**
	 * Report that the database has accepted or refused a write of this instance.
	 * @param token the writer's token; {@code null} in EFFICIENCY
	 */
	void reportWrite(String kind, String text, @Nullable FencingToken token) {
		report(kind, "resource", text,
				(token != null) ? Map.of("from", this.lane, "token", token.value()) : Map.of("from", this.lane));
	}

	/**
	 * Report how many callers have held a lock in a second.
	 */
	void reportThroughput(String series, long value) {
		report("throughput", this.lane, "%d callers per second hold the lock, with %s".formatted(value, series),
				Map.of("series", series, "value", value));
	}

	private void report(String kind, String lane, String text, Map<String, Object> details) {
		System.out.println(this.json.writeValueAsString(Event.now(kind, lane, text, details)));
	}

}
