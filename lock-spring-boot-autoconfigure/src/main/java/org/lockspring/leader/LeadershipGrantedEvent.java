package org.lockspring.leader;

import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.FencingToken;

/**
 * This instance has become the leader. A {@link LeadershipRevokedEvent} follows.
 * <p>
 * A listener may do the work of the leader itself. Its thread is interrupted when the
 * leadership ends, and it must then return, because it keeps the lock. If a listener
 * throws an exception while this instance still leads, the instance gives up the
 * leadership, and a new election begins. The leadership continues if the election does
 * not see the exception: if the listener is {@code @Async}, or if the event multicaster
 * has an executor, or an error handler that swallows the exception.
 * <p>
 * With the auto-configuration, each listener has a thread of its own, and the next
 * listener begins when the previous one has returned or has run for a second. A listener
 * that accepts all events, or that was added after startup, runs on the thread of the
 * election instead, and delays the later listeners. An {@code @Async} listener is not
 * interrupted, unless it works in {@link LeaderElection#executeInterruptibly}.
 *
 * @param name the name of the election
 * @param fencingToken the token of this leadership, larger than those of all earlier
 * leaders; {@code null} in {@link org.lockspring.LockMode#EFFICIENCY}
 * @since 0.1.0
 */
public record LeadershipGrantedEvent(String name, @Nullable FencingToken fencingToken) {

}
