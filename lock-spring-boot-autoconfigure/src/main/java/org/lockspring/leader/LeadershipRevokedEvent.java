package org.lockspring.leader;

import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.FencingToken;

/**
 * This instance does not lead any longer, because the store has not renewed its lease, or
 * because the instance steps down or shuts down. Unless the process has stalled, no other
 * instance leads yet. {@link LeaderElection} describes how much time is left. The event
 * waits for the listeners of the {@link LeadershipGrantedEvent} to return, for at most
 * half of that time.
 *
 * @param name the name of the election
 * @param fencingToken the token of the leadership that has ended; {@code null} in
 * {@link org.lockspring.LockMode#EFFICIENCY}
 * @since 0.1.0
 */
public record LeadershipRevokedEvent(String name, @Nullable FencingToken fencingToken) {

}
