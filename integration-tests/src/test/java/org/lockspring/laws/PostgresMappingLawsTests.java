package org.lockspring.laws;

import java.sql.Statement;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.laws.EntityPrograms.Backend;
import org.lockspring.mappings.Kind;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.ConnectionCallback;

import static org.assertj.core.api.Assertions.assertThatRuntimeException;

@Tag("slow")
@UsesServer("postgresql")
class PostgresMappingLawsTests extends MappingLawsContract {

	PostgresMappingLawsTests() {
		super(Database.POSTGRESQL);
	}

	/**
	 * Going on with an unchecked entity could lose an update, and a retry can succeed.
	 */
	@Test
	void timeoutOfTheComparisonFailsTheCall() {
		try (EntityApplication application = EntityApplication.start(MappingPrograms.Beans.class, Database.POSTGRESQL,
				Backend.JDBC, Database.POSTGRESQL.withoutWaiting().toArray(String[]::new))) {
			withEntity(application, Kind.VERSIONED, (sample) -> {
				application.jdbc().execute((ConnectionCallback<Void>) (other) -> {
					other.setAutoCommit(false);
					try (Statement statement = other.createStatement()) {
						statement.execute("LOCK TABLE versioned");
					}
					assertThatRuntimeException().isThrownBy(application.methods()::unrelated)
						.withMessageContaining("lock timeout");
					other.rollback();
					return null;
				});
				application.methods().unrelated();
			});
		}
	}

}
