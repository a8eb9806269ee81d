package org.lockspring.jpa.internal;

import java.util.Collection;
import java.util.List;
import java.util.Map;

import org.hibernate.Hibernate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.jpa.internal.Catalog.Shelf;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.DirectFieldAccessor;

import static org.assertj.core.api.Assertions.assertThat;

/** A lock reads the loaded collections of one attribute together. */
@Tag("extended")
@UsesServer("h2")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CollectionBatchTests {

	private final Catalog catalog = new Catalog(510, new LeaseParticipant() {
	});

	@AfterAll
	void close() {
		this.catalog.close();
	}

	/** The queries include one for each type of entity and batch. */
	@ParameterizedTest
	@CsvSource({ "books, 10, 3", "books, 510, 6", "topics, 10, 3", "steps, 10, 2", "stock, 10, 2", "batched, 10, 2",
			"restricted, 10, 2", "filtered, 10, 11" })
	void unchangedCollectionsNeedOneQueryUnlessAFilterApplies(String attribute, int shelves, int queries) {
		this.catalog.inView(() -> {
			load(attribute, shelves);
			assertThat(this.catalog.queries(this::lock)).hasSize(queries);
		});
	}

	@Test
	void collectionsWithACustomLoaderAreNotReadByTheirMapping() {
		this.catalog.inView(() -> {
			load("featured", 10);
			assertThat(this.catalog.queries(this::lock)).isNotEmpty().noneMatch((sql) -> sql.contains("featured_by"));
		});
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			books      | 2 | INSERT INTO book (id, shelf_id) VALUES (-1, 3)
			topics     | 0 | DELETE FROM shelf_topics WHERE shelf_id = 3
			steps      | 1 | DELETE FROM shelf_steps WHERE shelf_id = 3 AND steps = 'b'
			stock      | 2 | INSERT INTO shelf_stock (shelf_id, stock_key, stock) VALUES (3, 'b', 1)
			restricted | 2 | UPDATE shelf_restricted SET restricted = 'b' WHERE shelf_id = 3 AND restricted = 'hidden'
			filtered   | 0 | DELETE FROM shelf_filtered WHERE shelf_id = 3 AND filtered = 'a'
			""")
	void changedCollectionIsRefreshed(String attribute, int size, String change) {
		this.catalog.inView(() -> {
			List<Object> collections = load(attribute, 5);
			int before = size(collections.get(2));
			this.catalog.jdbc.update(change);
			lock();
			assertThat(collections).map(CollectionBatchTests::size)
				.containsExactly(before, before, before, size, before);
		});
	}

	private List<Object> load(String attribute, int shelves) {
		List<Shelf> owners = this.catalog.shelves(shelves);
		List<Object> collections = owners.stream()
			.map((shelf) -> new DirectFieldAccessor(shelf).getPropertyValue(attribute))
			.toList();
		collections.forEach(Hibernate::initialize);
		return collections;
	}

	private static int size(Object collection) {
		return (collection instanceof Map<?, ?> map) ? map.size() : ((Collection<?>) collection).size();
	}

	private void lock() {
		this.catalog.locks.execute("shelves", (lease) -> true);
	}

}
