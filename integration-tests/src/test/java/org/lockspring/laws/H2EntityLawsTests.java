package org.lockspring.laws;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.carts.Carts.Buyer;
import org.lockspring.carts.Carts.Cart;
import org.lockspring.laws.EntityPrograms.Backend;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.OptimisticLockingFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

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
	void overwritingAnUpdateThatKeptTheVersionIsRefused() {
		try (EntityApplication application = EntityApplication.start(Database.H2, Backend.DISABLED)) {
			application.reset();
			application.inView(() -> {
				Buyer buyer = application.session().find(Buyer.class, 1L);
				application.jdbc().update("UPDATE buyer SET amount = 100");
				buyer.amount(2);
				assertThatExceptionOfType(OptimisticLockingFailureException.class)
					.isThrownBy(application.methods()::unrelated);
			});
			assertThat(application.jdbc().queryForObject("SELECT amount FROM buyer", Integer.class)).isEqualTo(100);
		}
	}

}
