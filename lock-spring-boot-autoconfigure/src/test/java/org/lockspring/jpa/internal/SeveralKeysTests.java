package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.jpa.internal.Catalog.Shelf;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.OptimisticLockingFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A call refreshes the caller's entities once, however many keys it has. */
@Tag("slow")
@UsesServer("h2")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
class SeveralKeysTests {

	private static final int SHELVES = 400;

	private final List<String> admitted = new ArrayList<>();

	private final Catalog catalog = new Catalog(SHELVES, new LeaseParticipant() {

		@Override
		public void acquired(LockLease lease) {
			SeveralKeysTests.this.admitted.add(lease.key());
			if (lease.key().equals("refused")) {
				throw new IllegalStateException("refused");
			}
		}

	});

	@BeforeEach
	void reset() {
		this.admitted.clear();
		this.catalog.jdbc.update("UPDATE shelf SET visits = 0");
	}

	@AfterAll
	void close() {
		this.catalog.close();
	}

	@Test
	void participantsSeeEachKeyAndANestedCallRefreshesAgain() {
		this.catalog.inView(() -> {
			Shelf shelf = staleShelf();
			assertThat(this.catalog.queries(() -> lock(requests("a", "b", "c"), () -> {
				assertThat(shelf.visits).isOne();
				visit();
				lock(requests("c", "d", "e"), () -> assertThat(shelf.visits).isEqualTo(2));
			}))).hasSize(2);
		});
		assertThat(this.admitted).containsExactly("a", "b", "c", "d", "e");
	}

	@Test
	void lockThatATransactionKeepsAfterALaterKeyHasFailedRefreshesAtItsFirstUse() {
		this.catalog.inTransaction(() -> {
			Shelf shelf = staleShelf();
			assertThatIllegalStateException().isThrownBy(() -> lock(requests("a", "b", "refused"), () -> {
			}));
			assertThat(this.catalog.queries(() -> {
				lock(requests("b"), () -> assertThat(shelf.visits).isOne());
				lock(requests("a", "b"), () -> shelf.visits++);
			})).hasSize(1);
		});
		assertThat(this.admitted).containsExactly("a", "b", "refused");
		assertThat(visits()).isEqualTo(2);
	}

	@Test
	void refusedRefreshReleasesAllLocksAndTheStaleChangeIsNotCommitted() {
		List<LockRequest> both = List.of(correct("a"), LockRequest.of("b"));
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.catalog.inTransaction(() -> {
			staleShelf().visits = 10;
			assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(() -> lock(both, () -> {
			})).withMessageStartingWith("Lock 'a'");
			assertThat(this.catalog.locks.locks()).isEmpty();
		}));
		assertThat(visits()).isNotEqualTo(10);
	}

	@Test
	void onlyAChangeUnderTheLocksIsReportedAsUnwrittenAndUnderTheFencedKey(CapturedOutput output) {
		List<LockRequest> mixed = List.of(LockRequest.of("a"), correct("b"), LockRequest.of("c"));
		this.catalog.inView(() -> {
			List<Shelf> shelves = this.catalog.shelves(2);
			shelves.get(0).visits++;
			lock(mixed, () -> {
			});
			assertThat(this.catalog.reports("unwritten-entity")).isEmpty();
			lock(mixed, () -> shelves.get(1).visits++);
		});
		assertThat(output.getAll().lines().filter((line) -> line.contains("unwritten-entity"))).singleElement()
			.asString()
			.contains("under lock 'b'");
	}

	@Test
	void loopOverManyEntitiesGetsOneWarningUnlessItFollowsTheAdvice(CapturedOutput output) {
		this.catalog.inView(() -> {
			for (int chunk = 0; chunk < 260; chunk++) {
				this.catalog.shelves(SHELVES);
				lock(requests("a", "b"), () -> {
				});
				this.catalog.entities.clear();
			}
		});
		assertThat(this.catalog.reports("repeated-refresh")).isEmpty();
		this.catalog.inView(() -> this.catalog.shelves(SHELVES)
			.stream()
			.limit(260)
			.forEach((shelf) -> lock(requests("shelf:" + shelf.id), () -> {
			})));
		assertThat(output.getAll().lines().filter((line) -> line.contains("repeated-refresh"))).singleElement()
			.asString()
			.contains("WARN", "SeveralKeysTests#lock: ", "100000 rows", "clear()", "executeAll");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void loopOverIdsWithClearStoresEveryChangeAndComparesOnce(boolean inTransaction) {
		Runnable loop = () -> this.catalog.shelves(3).stream().map((shelf) -> shelf.id).toList().forEach((id) -> {
			lock(requests("shelf:" + id),
					() -> this.catalog.inTransaction(() -> this.catalog.entities.find(Shelf.class, id).visits++));
			if (inTransaction) {
				this.catalog.entities.flush();
			}
			this.catalog.entities.clear();
		});
		this.catalog.inView(
				() -> assertThat(this.catalog.queries(inTransaction ? () -> this.catalog.inTransaction(loop) : loop))
					.filteredOn((sql) -> sql.contains(" in ("))
					.hasSize(1));
		assertThat(this.catalog.jdbc.queryForObject("SELECT SUM(visits) FROM shelf", Integer.class)).isEqualTo(3);
	}

	private Shelf staleShelf() {
		Shelf shelf = this.catalog.shelves(1).get(0);
		visit();
		return shelf;
	}

	private void visit() {
		this.catalog.jdbc.update("UPDATE shelf SET visits = visits + 1 WHERE id = 0");
	}

	private int visits() {
		return this.catalog.jdbc.queryForObject("SELECT visits FROM shelf WHERE id = 0", Integer.class);
	}

	private void lock(List<LockRequest> requests, Runnable work) {
		this.catalog.locks.executeAll(requests, (lease) -> {
			work.run();
			return null;
		});
	}

	private static List<LockRequest> requests(String... keys) {
		return Stream.of(keys).map(LockRequest::of).toList();
	}

	private static LockRequest correct(String key) {
		return LockRequest.of(key).withMode(LockMode.CORRECTNESS);
	}

}
