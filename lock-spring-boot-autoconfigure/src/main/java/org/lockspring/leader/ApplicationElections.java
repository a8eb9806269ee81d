package org.lockspring.leader;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;

import org.springframework.context.ApplicationContext;
import org.springframework.context.support.AbstractApplicationContext;

/**
 * Connects elections with an application context and its listeners. It is meant for the
 * auto-configuration, and not for applications.
 *
 * @since 0.1.0
 */
public final class ApplicationElections {

	private final ApplicationContext context;

	private final List<LeaderListener> listeners;

	private final List<LeaderListener> inheritedListeners = new ArrayList<>();

	private final List<LeaderElection> elections = new CopyOnWriteArrayList<>();

	private ApplicationElections(ApplicationContext context) {
		this.context = context;
		this.listeners = listeners(context);
		for (ApplicationContext parent = context.getParent(); parent != null; parent = parent.getParent()) {
			this.inheritedListeners.addAll(listeners(parent));
		}
	}

	private static List<LeaderListener> listeners(ApplicationContext context) {
		return (context instanceof AbstractApplicationContext known) ? LeaderListener.in(known) : List.of();
	}

	/**
	 * Let each listener of the {@link LeadershipGrantedEvent} run on a thread of its own.
	 * @param context a context whose singletons exist
	 * @return an instance without elections
	 */
	public static ApplicationElections install(ApplicationContext context) {
		ApplicationElections elections = new ApplicationElections(context);
		elections.listeners.forEach(LeaderListener::install);
		return elections;
	}

	/**
	 * Add an election that the context will start.
	 * @param election the election
	 * @param candidacy when this instance takes part
	 * @param firstElectionTimeout for how long after the start calls wait for the result
	 */
	public void add(LeaderElection election, Candidacy candidacy, Duration firstElectionTimeout) {
		election.configure(candidacy, firstElectionTimeout);
		this.elections.add(election);
	}

	/**
	 * Choose whether a call starts its election if the context has not done so yet.
	 * @param allowed {@code true} when the context begins to start its lifecycle beans
	 */
	public void allowEarlyStart(boolean allowed) {
		this.elections.forEach((election) -> election.allowEarlyStart(allowed));
	}

	/**
	 * Return the elections that have skipped a call of the current thread, because they
	 * could not start yet.
	 * @return their names
	 */
	public List<String> calledTooEarly() {
		return this.elections.stream().filter(LeaderElection::wasCalledTooEarly).map(LeaderElection::getName).toList();
	}

	/**
	 * Return the elections that publish their events in the context, including those that
	 * are not beans.
	 * @return their names, sorted
	 */
	public Set<String> names() {
		Set<String> names = new TreeSet<>(LeaderElection.publishingTo(this.context));
		this.elections.forEach((election) -> names.add(election.getName()));
		return names;
	}

	/**
	 * Return whether a listener of the context or of a parent asks for the events of an
	 * election. Listeners of all events do not count.
	 * @param election the name of the election
	 * @return {@code true} also if a condition cannot be decided in advance
	 */
	public boolean hasListener(String election) {
		return this.listeners.stream().anyMatch((listener) -> listener.mayListenTo(election))
				|| this.inheritedListeners.stream().anyMatch((listener) -> listener.mayListenTo(election));
	}

	/**
	 * Return the listeners that none of the {@linkplain #names() elections} will call.
	 * @return the condition of each listener, which may be empty, by its name
	 */
	public Map<String, String> listenersWithoutElection() {
		Set<String> names = names();
		Map<String, String> conditions = new LinkedHashMap<>();
		this.listeners.stream()
			.filter((listener) -> names.stream().noneMatch(listener::mayListenTo))
			.forEach((listener) -> conditions.put(listener.toString(), listener.condition()));
		return conditions;
	}

}
