package org.lockspring.testing;

import java.time.Duration;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets {@code await()} wait for a minute. Awaitility's own limit of 10 seconds is short
 * for five processes of tests that share two processors. Only a test that fails waits
 * longer because of this. A minute exceeds the default ttl: see {@link LongTtl}.
 */
public final class PatientAwaitility implements BeforeAllCallback {

	@Override
	public void beforeAll(ExtensionContext context) {
		Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
	}

}
