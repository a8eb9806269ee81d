package org.lockspring.autoconfigure.internal.check;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

import org.lockspring.LockMode;

import org.springframework.aop.framework.AopInfrastructureBean;

/** A store of the application that can show where its locks have been. */
public interface TraceSource extends AopInfrastructureBean {

	/**
	 * Return the searches that can reveal a move. May create beans, but does not connect.
	 * @param chosen the backend of each mode that only the class path has chosen
	 * @param used the backends of all modes. Their entries say nothing about another mode
	 */
	List<Search> searches(String namespace, Map<LockMode, String> chosen, Set<String> used);

	/** Return what a move needs apart from the properties; empty if nothing. */
	default String preparation(String former) {
		return "";
	}

	/**
	 * A question to a store.
	 *
	 * @param timeout how long to wait for the connection, and for the response
	 * @param question blocks, and runs its argument once it has a connection
	 */
	record Search(Duration timeout, Function<Runnable, Optional<Trace>> question) {
	}

	/**
	 * Evidence of a move.
	 *
	 * @param place the table or collection that shows it
	 * @param modes those that may have moved
	 */
	record Trace(String former, String place, Set<LockMode> modes) {
	}

}
