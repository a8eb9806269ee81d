package org.lockspring.databases;

import java.sql.Connection;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;

/**
 * Lets the server end a connection of a {@link Disguise#pool} before a chosen request.
 */
final class Disconnections implements MethodInterceptor {

	/** Some drivers also ask the server for the last two. */
	private static final Set<String> REQUESTS = Set.of("prepareStatement", "createStatement", "setSavepoint", "commit",
			"isReadOnly", "getTransactionIsolation");

	private final DatabaseFixture fixture;

	private volatile Thread caller;

	private int skipped;

	private String cut;

	Disconnections(DatabaseFixture fixture) {
		this.fixture = fixture;
	}

	/**
	 * Run code, and end the connection of one request in its thread's transactions.
	 * @return that request; empty if there were too few
	 */
	Optional<String> before(int index, Runnable code) {
		this.skipped = index;
		this.cut = null;
		this.caller = Thread.currentThread();
		try {
			code.run();
			return Optional.ofNullable(this.cut);
		}
		finally {
			this.caller = null;
		}
	}

	@Override
	public Object invoke(MethodInvocation call) throws Throwable {
		Connection connection = (Connection) call.getThis();
		if (Thread.currentThread().equals(this.caller) && this.cut == null
				&& REQUESTS.contains(call.getMethod().getName()) && !connection.getAutoCommit()
				&& this.skipped-- == 0) {
			this.fixture.disconnect(this.fixture.session(connection));
			this.cut = call.getMethod().getName() + Arrays.toString(call.getArguments());
		}
		return call.proceed();
	}

}
