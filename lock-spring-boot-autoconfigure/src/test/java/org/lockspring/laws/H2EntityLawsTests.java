package org.lockspring.laws;

import org.junit.jupiter.api.Test;
import org.lockspring.carts.Carts.Cart;
import org.lockspring.laws.EntityPrograms.Backend;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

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

}
