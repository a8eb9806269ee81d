package org.lockspring.faults.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.lockspring.faults.resource.Resources;
import org.lockspring.testing.FaultProxy;

/**
 * The database of the resources, whose transactions have the locks.
 */
final class TransactionStore implements Store {

	private static final String NAMES = "SELECT name FROM lock_entry WHERE name LIKE ?";

	private final Resources resources;

	TransactionStore(Resources resources) {
		this.resources = resources;
	}

	@Override
	public Map<String, String> properties(int worker) {
		// Both modes have methods for the same keys, but a run uses only one mode
		return Map.of("lock.correctness.backend", "transaction", "lock.efficiency.backend", "memory",
				"lock.intended.key-in-two-stores", "EfficiencyLocking#*", "lock.tables.initialize", "never",
				"faults.min-hold", "0");
	}

	@Override
	public List<FaultProxy> links() {
		return List.of();
	}

	@Override
	public void pause(int server) {
		this.resources.database().pause();
	}

	@Override
	public void resume(int server) {
		this.resources.database().resume();
	}

	@Override
	public void kill(int server) {
		this.resources.database().crash();
	}

	/** It comes back by itself, with all that was committed. */
	@Override
	public void restart(int server, Memory memory) {
		this.resources.executeAfterCrash("SELECT 1");
	}

	@Override
	public void killConnections() {
		this.resources.killConnections();
	}

	/** The rows stay: what counts is whether a transaction has locked them. */
	@Override
	public List<String> entries(String run) {
		String ofRun = "%" + run + "/%";
		List<String> names = new ArrayList<>(this.resources.jdbc().queryForList(NAMES, String.class, ofRun));
		names.removeAll(this.resources.jdbc().queryForList(NAMES + " FOR UPDATE SKIP LOCKED", String.class, ofRun));
		return names;
	}

	@Override
	public void close() {
	}

}
