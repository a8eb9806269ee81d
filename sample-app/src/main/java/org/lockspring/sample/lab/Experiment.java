package org.lockspring.sample.lab;

import java.util.List;

import com.fasterxml.jackson.annotation.JsonIgnore;
import org.jspecify.annotations.Nullable;

/**
 * An experiment that the page offers.
 *
 * @param id the name in requests
 * @param title the title
 * @param expect what the user can expect to see, in one or two lines
 * @param code the {@linkplain ShownCode source} of the tasks that run
 * @param unavailable why it cannot run here; {@code null} if it can
 * @param scenario runs it
 */
record Experiment(String id, String title, List<String> expect, String code, @Nullable String unavailable,
		@JsonIgnore Scenario scenario) {

	/**
	 * Runs an experiment. Ends everything that it has started before it returns.
	 */
	interface Scenario {

		Verdict run(Run run) throws Exception;

	}

}
