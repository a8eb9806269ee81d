package org.lockspring.faults.store;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.lockspring.faults.resource.Resources;
import org.lockspring.faults.worker.Workers;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.PostgresServer;

/**
 * The database of the resources. The locks reach it on a way of their own.
 */
final class JdbcStore implements Store {

	private final Resources resources;

	private final List<FaultProxy> links = IntStream.range(0, Workers.SIZE)
		.mapToObj((worker) -> FaultProxy.to("127.0.0.1", PostgresServer.port()))
		.toList();

	JdbcStore(Resources resources) {
		this.resources = resources;
	}

	@Override
	public Map<String, String> properties(int worker) {
		return Map.of("faults.lock-url",
				this.resources.url()
					.replace(":" + PostgresServer.port() + "/", ":" + this.links.get(worker).port() + "/")
						+ "?connectTimeout=1&socketTimeout=2&cancelSignalTimeout=1",
				"lock.jdbc.timeout", "1s", "lock.tables.initialize", "never", "lock.efficiency.backend", "jdbc",
				"lock.correctness.backend", "jdbc");
	}

	@Override
	public List<FaultProxy> links() {
		return this.links;
	}

	@Override
	public void pause(int server) {
		PostgresServer.pause();
	}

	@Override
	public void resume(int server) {
		PostgresServer.resume();
	}

	@Override
	public void kill(int server) {
		PostgresServer.crash();
	}

	/** It comes back by itself, with all that was committed. */
	@Override
	public void restart(int server, Memory memory) {
		this.resources.executeAfterCrash((memory == Memory.NOTHING) ? "DELETE FROM lock_entry" : "SELECT 1");
	}

	@Override
	public void killConnections() {
		this.resources.killConnections();
	}

	/** The rows of readers and of waiting writers have hashed names, without the run. */
	@Override
	public List<String> entries(String run) {
		return this.resources.jdbc().queryForList("""
				SELECT name FROM lock_entry WHERE (strpos(name, ?) > 0 OR name ~ ':(reader|writer):[{]')
				AND expires_at > extract(epoch FROM clock_timestamp()) * 1000000""", String.class, run + "/");
	}

	@Override
	public void close() {
		this.links.forEach(FaultProxy::close);
	}

}
