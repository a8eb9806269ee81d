package org.lockspring.faults;

import java.io.IOException;

import org.lockspring.faults.matrix.Backend;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Result;
import org.springframework.util.function.ThrowingConsumer;

/**
 * The servers and workers that runs need.
 */
@FunctionalInterface
interface Testbed {

	/** Start a backend, pass it to the callback, and stop it. */
	void use(Backend backend, ThrowingConsumer<Runner> runs) throws IOException;

	/** A started backend. */
	@FunctionalInterface
	interface Runner {

		/** Carry out one run. Attempts count from 1. */
		Result run(Cell cell, int attempt) throws Exception;

	}

}
