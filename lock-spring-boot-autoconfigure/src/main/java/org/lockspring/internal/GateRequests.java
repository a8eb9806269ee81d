package org.lockspring.internal;

import java.util.List;
import java.util.ServiceLoader;

import org.lockspring.LockRequest;

/**
 * Recognizes the lock requests of a {@linkplain DeclaresGate gate}. It is a service and
 * no bean, because they can also reach a template that the application has created.
 */
public interface GateRequests {

	/** Find the implementations. This reads the class path, so keep the result. */
	static List<GateRequests> load() {
		return ServiceLoader.load(GateRequests.class, GateRequests.class.getClassLoader())
			.stream()
			.map(ServiceLoader.Provider::get)
			.toList();
	}

	/** Return whether a request is one of this gate. */
	boolean contains(LockRequest request);

}
