package org.lockspring.laws;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.carts.Carts.Cart;
import org.lockspring.laws.EntityPrograms.Backend;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("extended")
@UsesServer({ "h2", "redis" })
class H2EntityLawsTests extends EntityLawsContract {

	H2EntityLawsTests() {
		super(Database.H2);
	}

	@Test
	void propertyTurnsTheRefreshOff() {
		try (EntityApplication application = EntityApplication.start(Database.H2, Backend.DISABLED,
				"lock.jpa.refresh=false")) {
			application.reset();
			application.inView(() -> {
				Cart cart = application.session().find(Cart.class, 1L);
				application.jdbc().update("UPDATE cart SET amount = 2");
				application.methods().efficiency(() -> assertThat(cart.amount()).isOne());
			});
		}
	}

	@Test
	void connectionOfTheComparisonIsReturnedInEveryHandlingMode() {
		try (EntityApplication application = EntityApplication.start(Database.H2, Backend.DISABLED,
				"spring.jpa.properties.hibernate.connection.handling_mode=DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION")) {
			application.reset();
			HikariDataSource pool = application.context().getBean(HikariDataSource.class);
			application.inView(() -> {
				application.session().find(Cart.class, 1L);
				application.methods()
					.efficiency(() -> assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero());
			});
		}
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void overwritingAnUpdateThatKeptTheVersionIsReportedOnce(CapturedOutput output) {
		try (EntityPrograms programs = new EntityPrograms(Database.H2)) {
			programs.check("EMBEDDED_BAG OUTER: CHANGE_OWNER BULK_UPDATE CHANGE_OWNER [ ]");
			assertThat(output).doesNotContain("without a new version");
			programs.check("EMBEDDED_BAG: FIND BULK_UPDATE CHANGE_OWNER [ BULK_UPDATE ] CHANGE_OWNER LOCK");
			assertThat(output).containsOnlyOnce("Buyer#amount: SQL has changed it without a new version");
		}
	}

}
