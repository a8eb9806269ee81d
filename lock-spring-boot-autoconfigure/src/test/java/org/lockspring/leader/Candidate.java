package org.lockspring.leader;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.HandOverLimits;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.OnLoss;
import org.lockspring.core.OnUnavailable;
import org.lockspring.testing.SharedStore;

/**
 * An instance that takes part in an election, and works as long as it leads. It can also
 * run as a program, which prints its terms.
 */
final class Candidate implements AutoCloseable {

	private final List<AutoCloseable> resources = new ArrayList<>();

	private final List<Term> terms = new CopyOnWriteArrayList<>();

	private final LeaderElection election;

	private Candidate(LockBackend backend, String name, Duration ttl) {
		// Leaders do not care how long other locks are renewed
		LockTemplate template = new LockTemplate(backend, new LockSettings("app", Duration.ofMillis(100), Duration.ZERO,
				Duration.ofMillis(100), OnLoss.FLAG, HandOverLimits.DEFAULT, OnUnavailable.FAIL));
		this.resources.add(template);
		this.election = new LeaderElection(LockRequest.of(name).withMode(LockMode.CORRECTNESS).withTtl(ttl), template,
				this::handle);
		this.election.start();
	}

	/**
	 * Connect to a store.
	 * @param address the address of a {@link SharedStore}
	 */
	static Candidate connect(String address, String name, Duration ttl) {
		SharedStore.Connection connection = SharedStore.connect(address);
		Candidate candidate = new Candidate(connection.backend(), name, ttl);
		candidate.resources.add(connection);
		return candidate;
	}

	public static void main(String[] args) throws InterruptedException {
		Candidate candidate = connect(args[0], args[1], Duration.parse(args[2]));
		while (true) {
			for (Term term : candidate.terms) {
				System.out.println(term.token + (term.isOver ? " OVER" : " LEADS"));
			}
			Thread.sleep(50);
		}
	}

	LeaderElection election() {
		return this.election;
	}

	/** Return whether this instance leads and has begun to work. */
	boolean isAtWork() {
		return this.election.isLeader() && !this.terms.isEmpty() && !this.terms.get(this.terms.size() - 1).isOver;
	}

	List<Term> terms() {
		return this.terms;
	}

	/** Work on the thread of the election until it is interrupted. */
	private void handle(Object event) {
		if (event instanceof LeadershipGrantedEvent granted) {
			Term term = new Term(Objects.requireNonNull(granted.fencingToken()).value());
			this.terms.add(term);
			try {
				while (true) {
					term.workedUntil = System.nanoTime();
					Thread.sleep(1);
				}
			}
			catch (InterruptedException ex) {
				// The leadership is over
			}
		}
		else {
			this.terms.get(this.terms.size() - 1).isOver = true;
		}
	}

	@Override
	public void close() throws Exception {
		this.election.stop();
		for (AutoCloseable resource : this.resources) {
			resource.close();
		}
	}

	/** A leadership, from the first to the last moment of its work. */
	static final class Term {

		final long token;

		final long since = System.nanoTime();

		volatile long workedUntil = this.since;

		volatile boolean isOver;

		Term(long token) {
			this.token = token;
		}

	}

}
