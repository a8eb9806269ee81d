package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.carts.Carts.Item;
import org.lockspring.laws.EntityPrograms.Backend;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.StatementCallback;

import static org.assertj.core.api.Assertions.assertThatRuntimeException;

@Tag("slow")
@UsesServer({ "mariadb", "redis" })
class MariaDbEntityLawsTests extends EntityLawsContract {

	MariaDbEntityLawsTests() {
		super(Database.MARIADB);
	}

	/**
	 * MariaDB's lock timeout has no SQL state of its own, and can end the transaction.
	 */
	@Test
	void timeoutOfTheComparisonFailsTheCall() {
		try (EntityApplication application = EntityApplication.start(Database.MARIADB, Backend.DISABLED,
				"spring.datasource.hikari.connection-init-sql=SET lock_wait_timeout = 0")) {
			application.reset();
			application.inView(() -> {
				application.session().find(Item.class, 1L);
				application.jdbc().execute((StatementCallback<Boolean>) (other) -> {
					other.execute("LOCK TABLES item WRITE");
					assertThatRuntimeException().isThrownBy(application.methods()::unrelated)
						.withMessageContaining("Lock wait timeout");
					return other.execute("UNLOCK TABLES");
				});
			});
		}
	}

}
