package org.lockspring.laws;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;

import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.LockModeType;
import org.hibernate.CacheMode;
import org.hibernate.Hibernate;
import org.hibernate.collection.spi.PersistentCollection;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.carts.Carts;
import org.lockspring.carts.Carts.Buyer;
import org.lockspring.carts.Carts.Cart;
import org.lockspring.carts.Carts.Item;
import org.lockspring.carts.Carts.Label;
import org.lockspring.carts.Mapping;
import org.lockspring.laws.EntityPrograms.Backend;

import org.springframework.dao.OptimisticLockingFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The laws for programs that use JPA entities. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class EntityLawsContract {

	private final Database database;

	private final EntityPrograms programs;

	EntityLawsContract(Database database) {
		this.database = database;
		this.programs = new EntityPrograms(database);
	}

	@AfterAll
	void close() {
		this.programs.close();
	}

	@Test
	void generatedProgramsKeepTheLaws() {
		assertThat(new ProgramSearch<>(this.programs).assertLawsHold(this.database, 200)).containsKeys("transparent",
				"serial");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			: CHANGE [ ]                                               | transparent
			: ADD [ ]                                                  | transparent
			: REMOVE [ ]                                               | transparent
			: [ REMOVE LOCK ]                                          | transparent
			: [ ] CHANGE_OWNER LOCK                                    | transparent
			: [ ]                                                      | transparent
			OUTER CORRECTNESS JDBC: [ ]                                | transparent
			CORRECTNESS TRANSACTION: [ ]                               | transparent
			: ADD READ [ ]                                             | transparent
			INVERSE_ONE_TO_ONE: REMOVE FLUSH ADD [ ]                   | transparent
			: KEEP [ ADD_TO_KEPT ]                                     | transparent
			: CHANGE FLUSH CHANGE [ ]                                  | transparent
			: FIND_ITEM BULK_DELETE [ ]                                | transparent
			EMBEDDED_BAG: FIND BULK_UPDATE CHANGE_OWNER [ ]            | limit: own write, refused
			OUTER: CHANGE_OWNER BULK_UPDATE CHANGE_OWNER [ ]           | transparent
			INHERITED: CHANGE RIVAL_DELETE [ ]                         | serial
			INVERSE_ONE_TO_ONE: RIVAL_DELETE ADD [ ]                   | serial
			OUTER: ADD RIVAL_CHANGE [ KEEP ] LOCK                      | serial
			: FIND_ITEM RIVAL_DELETE [ FIND_ITEM ]                     | serial
			: KEEP RIVAL_ADD [ ADD_TO_KEPT ]                           | serial
			: ADD RIVAL_ADD [ READ ]                                   | serial
			MANY_TO_ONE: FIND_ITEM RIVAL_DELETE [ ADD ]                | serial
			VERSIONED: KEEP RIVAL_CHANGE [ READ CHANGE_KEPT ]          | serial
			READ_ONLY: READ RIVAL_CHANGE [ READ ]                      | serial
			: READ ADD RIVAL_ADD [ READ ]                              | serial
			EAGER_ONE_TO_MANY: ADD RIVAL_ADD [ READ ]                  | serial
			INVERSE_MANY_TO_MANY: READ ADD RIVAL_ADD [ READ ]          | serial
			ELEMENT_LIST: ADD RIVAL_ADD [ READ ]                       | serial
			ELEMENT_MAP: KEEP CHANGE RIVAL_ADD [ CHANGE_KEPT READ ]    | serial
			MANY_TO_MANY: REMOVE RIVAL_ADD [ READ ]                    | serial
			EMBEDDED_BAG: ADD RIVAL_ADD [ ]                            | refused
			ELEMENT_MAP: CHANGE RIVAL_CHANGE [ ]                       | refused
			ELEMENT_LIST: REMOVE RIVAL_ADD [ ]                         | refused
			: REMOVE ADD RIVAL_REMOVE RIVAL_ADD [ ]                    | refused
			: CHANGE_OWNER FLUSH CHANGE_OWNER RIVAL_CHANGE_OWNER [ ]   | refused
			NEIGHBOR: READ ADD RIVAL_ADD [ READ ]                      | serial
			NEIGHBOR: ADD READ [ ]                                     | transparent
			NEIGHBOR MANY_TO_MANY: READ RIVAL_REMOVE [ READ ]          | serial
			NEIGHBOR ELEMENT_LIST: READ RIVAL_CHANGE [ READ ]          | serial
			NEIGHBOR ELEMENT_MAP: CHANGE RIVAL_CHANGE [ ]              | refused
			NEIGHBOR EMBEDDED_BAG: READ RIVAL_ADD [ READ ]             | serial
			EMBEDDED: KEEP RIVAL_CHANGE [ CHANGE_KEPT ]                | refused at flush
			ELEMENT_MAP: KEEP RIVAL_CHANGE [ CHANGE_KEPT ]             | refused at flush
			: KEEP RIVAL_REMOVE [ CHANGE_KEPT ]                        | refused at flush
			NONE: [ CHANGE_OWNER ]                                     | refused after the release
			NONE: [ CHANGE_OWNER FLUSH ]                               | transparent
			: FIND BULK_UPDATE [ FIND ]                                | limit: own write, serial
			: READ ADD_ONE_SIDED ADD [ READ ]                          | limit: own write, serial
			: FIND BULK_UPDATE CHANGE_OWNER [ ]                        | limit: own write, refused
			EMBEDDED_BAG: CHANGE BULK_UPDATE ADD [ READ ]              | limit: own write, no @PostLoad
			ELEMENT_SET: READ SQL_INSERT ADD [ READ ]                  | limit: own write, serial
			CONVERTED NONE: KEEP RIVAL_ADD [ CHANGE_KEPT READ ] THROW  | limit: replaced value, never flushed
			""")
	void programHasItsVerdict(String program, String verdict) {
		assertThat(this.programs.check(program)).isEqualTo(Verdict.holds(verdict));
	}

	@Test
	void loopOverACollectionSurvivesItsRefresh() {
		inRequest((application, cart) -> {
			List<Long> seen = new ArrayList<>();
			for (Item item : cart.items) {
				application.jdbc().update("INSERT INTO item (id, amount, cart_id) VALUES (?, 1, 1)", item.id() + 10);
				application.methods().efficiencyRequired(() -> seen.add(item.id()));
			}
			assertThat(seen).containsExactlyInAnyOrder(1L, 2L);
			assertThat(cart.items).hasSize(4);
		});
	}

	@Test
	void removalThroughAnIteratorFromBeforeTheRefreshIsRefused() {
		inRequest((application, cart) -> {
			Iterator<Item> items = cart.items.iterator();
			assertThat(items.next()).isNotNull();
			application.jdbc().update("INSERT INTO item (id, amount, cart_id) VALUES (3, 1, 1)");
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(() -> application.methods().efficiencyRequired(items::remove))
				.withMessageContainingAll("'cart'", "Cart#1", "Retry");
		});
	}

	@Test
	void existingEntitiesThatWereAddedToLazyCollectionsStayThere() {
		inRequest((application, cart) -> {
			application.jdbc()
				.batchUpdate("INSERT INTO item (id, amount) VALUES (3, 1)",
						"INSERT INTO label (id, amount) VALUES (3, 1)");
			Item item = application.session().find(Item.class, 3L);
			item.cart = cart;
			cart.items.add(item);
			Label label = application.session().find(Label.class, 3L);
			label.carts.add(cart);
			cart.labels.add(label);
			Runnable check = () -> {
				assertThat(cart.items).hasSize(3);
				assertThat(label.carts).hasSize(1);
			};
			check.run();
			application.methods().efficiencyRequired(check);
		});
	}

	@Test
	void filteredCollectionIsNotStale() {
		inRequest((application, cart) -> {
			application.session().enableFilter("from").setParameter("id", 2L);
			assertThat(cart.items).hasSize(1);
			application.methods().efficiency(() -> assertThat(cart.items).hasSize(1));
		});
	}

	@Test
	void softDeletionIsRefusedOnlyIfItIsNotTheCallersOwn() {
		inRequest((application, cart) -> {
			Item item = application.session().find(Item.class, 1L);
			application.methods().required(() -> item.amount(-1));
			item.amount(5);
			application.methods().efficiencyRequired(() -> assertThat(item.amount()).isEqualTo(5));
			application.jdbc().update("UPDATE item SET amount = -1");
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(application.methods()::unrelated);
			assertThat(application.session().getCacheMode()).isEqualTo(CacheMode.NORMAL);
		});
	}

	@Test
	void refreshedEmbeddableKeepsItsCollection() {
		inRequest((application, cart) -> {
			Buyer buyer = (Buyer) Hibernate.unproxy(application.session().find(Buyer.class, 1L));
			List<String> notes = buyer.profile.notes;
			application.jdbc().update("UPDATE buyer SET nickname = 'new', version = 1");
			application.methods().efficiencyRequired(() -> notes.add(buyer.profile.nickname));
			assertThat(application.jdbc().queryForList("SELECT notes FROM buyer_notes", String.class))
				.containsExactlyInAnyOrder("n1", "n2", "new");
		});
	}

	@Test
	void cacheIsBypassedUntilTheOutermostLockEnds() {
		inRequest((application, cart) -> application.methods().efficiency(() -> {
			application.methods().efficiency(application.methods()::unrelated);
			assertThat(application.session().getCacheRetrieveMode()).isEqualTo(CacheRetrieveMode.BYPASS);
		}));
	}

	@Test
	void retryDoesNotFindTheRefusedStateInTheCache() {
		EntityApplication application = this.programs.application(Backend.DISABLED);
		application.reset();
		application.inView(() -> application.session().find(Buyer.class, 1L));
		application.jdbc().update("UPDATE buyer SET version = 1");
		Runnable request = () -> {
			application.session().find(Buyer.class, 1L).amount(2);
			application.methods().unrelated();
		};
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> application.inView(request));
		application.inView(request);
	}

	@Test
	void refreshDoesNotReviveARemovedEntityThroughACascade() {
		inRequest((application, cart) -> {
			assertThat(cart.items).hasSize(2);
			application.methods().required(() -> Mapping.addOneSided(application.session(), 3));
			application.session().remove(application.session().find(Item.class, 3L));
			application.methods().efficiencyRequired(() -> assertThat(cart.items).hasSize(2));
			assertThat(application.jdbc().queryForList("SELECT id FROM item")).hasSize(2);
		});
	}

	@Test
	void equalAdditionsToABagBothCount() {
		inRequest((application, cart) -> {
			Buyer buyer = (Buyer) Hibernate.unproxy(application.session().find(Buyer.class, 1L));
			buyer.profile.notes.add("n3");
			application.jdbc().update("INSERT INTO buyer_notes (buyer_id, notes) VALUES (1, 'n3')");
			application.methods()
				.efficiencyRequired(
						() -> assertThat(buyer.profile.notes).containsExactlyInAnyOrder("n1", "n2", "n3", "n3"));
		});
	}

	@Test
	void twoAdditionsOfOneMapKeyAreRefused() {
		inRequest((application, cart) -> {
			Mapping.ELEMENT_MAP.add(cart, Mapping.ELEMENT_MAP.value(cart), 3);
			application.jdbc().update("INSERT INTO cart_prices (cart_id, prices_key, cents) VALUES (1, 'n3', 9)");
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(application.methods()::unrelated);
		});
	}

	@ParameterizedTest
	@EnumSource(names = { "OPTIMISTIC", "OPTIMISTIC_FORCE_INCREMENT" })
	void refreshDoesNotDefeatAnOptimisticLock(LockModeType mode) {
		inRequest((application, cart) -> assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> application.methods().required(() -> {
				application.session().find(Buyer.class, 1L, mode);
				application.jdbc().update("UPDATE buyer SET version = 1");
				application.methods().unrelated();
			})));
	}

	@Test
	void twoReplacementsOfOneLinkAreRefused() {
		inRequest((application, cart) -> {
			application.jdbc().update("INSERT INTO label (id, amount) VALUES (3, 1), (4, 1)");
			application.session().find(Label.class, 4L);
			cart.labels.remove(application.session().find(Label.class, 1L));
			cart.labels.add(application.session().find(Label.class, 3L));
			application.jdbc().update("UPDATE cart_labels SET labels_id = 4 WHERE labels_id = 1");
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(application.methods()::unrelated);
		});
	}

	@Test
	void postLoadSeesOnlyStoredElements() {
		inRequest((application, cart) -> {
			List<Integer> sizes = new ArrayList<>();
			cart.onLoad = () -> sizes.add(cart.labels.size());
			cart.labels.remove(application.session().find(Label.class, 1L));
			application.jdbc()
				.batchUpdate("INSERT INTO label (id, amount) VALUES (3, 1)",
						"INSERT INTO cart_labels (carts_id, labels_id) VALUES (1, 3)");
			application.methods().efficiency(() -> assertThat(cart.labels).hasSize(2));
			assertThat(sizes).containsExactly(3);
		});
	}

	private void inRequest(BiConsumer<EntityApplication, Cart> request) {
		EntityApplication application = this.programs.application(Backend.DISABLED);
		application.reset();
		application.inView(() -> request.accept(application, application.session().find(Cart.class, 1L)));
	}

	@Test
	void postLoadDoesNotSeeTheChangeOfAReadOnlyEntity() {
		inRequest((application, cart) -> {
			Buyer buyer = (Buyer) Hibernate.unproxy(application.session().find(Buyer.class, 1L));
			assertThat(buyer.profile.notes).hasSize(2);
			application.session().setReadOnly(buyer, true);
			buyer.amount(2);
			int loads = Carts.loads.get();
			application.jdbc().update("INSERT INTO buyer_notes (buyer_id, notes) VALUES (1, 'n3')");
			application.methods().efficiency(() -> assertThat(buyer.profile.notes).hasSize(3));
			assertThat(Carts.loads).hasValue(loads);
		});
	}

	@Test
	void additionWhoseRowAlreadyExistsStaysPending() {
		inRequest((application, cart) -> {
			assertThat(cart.items).hasSize(2);
			application.jdbc().update("INSERT INTO item (id, amount, cart_id) VALUES (3, 1, 1)");
			cart.items.add(application.session().find(Item.class, 3L));
			application.methods().unrelated();
			assertThat(((PersistentCollection<?>) cart.items).isDirty()).isTrue();
		});
	}

	@Test
	void changeOfAReadOnlyCollectionIsNotUndone() {
		inRequest((application, cart) -> {
			application.session().clear();
			application.session().setDefaultReadOnly(true);
			List<String> notes = application.session().find(Buyer.class, 1L).profile.notes;
			notes.add("n3");
			application.methods().efficiency(() -> assertThat(notes).contains("n3"));
		});
	}

}
