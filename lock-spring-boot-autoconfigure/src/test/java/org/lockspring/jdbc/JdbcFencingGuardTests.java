package org.lockspring.jdbc;

import java.lang.reflect.Method;

import org.junit.jupiter.api.Test;
import org.lockspring.fencing.FencingGuard;

import static org.assertj.core.api.Assertions.assertThat;

class JdbcFencingGuardTests {

	/** A default of the interface would silently skip the database. */
	@Test
	void passesEveryMethodOfAGuardOn() {
		assertThat(JdbcFencingGuard.class.getMethods()).extracting(Method::getDeclaringClass)
			.doesNotContain(FencingGuard.class);
	}

}
