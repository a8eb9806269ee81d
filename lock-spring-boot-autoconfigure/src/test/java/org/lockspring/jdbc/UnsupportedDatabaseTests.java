package org.lockspring.jdbc;

import java.sql.SQLException;
import java.time.Duration;

import javax.sql.DataSource;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.fencing.FencingToken;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.Answers.RETURNS_DEEP_STUBS;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class UnsupportedDatabaseTests {

	private final DataSource database = mock(DataSource.class, RETURNS_DEEP_STUBS);

	@BeforeEach
	void nameTheProduct() throws SQLException {
		given(this.database.getConnection().getMetaData().getDatabaseProductName()).willReturn("Informix");
	}

	@Test
	void locksAreRefused() {
		try (JdbcLockBackend backend = new JdbcLockBackend(this.database, Duration.ofDays(7), Duration.ofSeconds(5))) {
			assertRefused(backend::requireTable);
		}
	}

	@Test
	void claimsAreRefused() {
		try (JdbcFencingGuard guard = new JdbcFencingGuard(this.database, "redis", Duration.ofSeconds(5),
				JdbcFencingGuard.DEFAULT_RETENTION)) {
			assertRefused(() -> guard.claim("r", new FencingToken(1)));
			assertRefused(guard::requireTable);
		}
	}

	private static void assertRefused(ThrowingCallable call) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(call)
			.withMessageContainingAll("'Informix'", "PostgreSQL, MySQL, MariaDB", "lock.fencing.jdbc.enabled=false",
					"SqlDialect.standard");
	}

}
