package org.lockspring.manual;

import java.time.Year;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Manual;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.stereotype.Component;
import org.springframework.test.context.TestPropertySource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/** The examples of {@code reference/annotation.md}. */
@Import({ AnnotationExamplesTests.Forms.class, AnnotationExamplesTests.Keys.class,
		AnnotationExamplesTests.Tenants.class, AnnotationExamplesTests.Shop.class, AnnotationExamplesTests.Stock.class,
		AnnotationExamplesTests.Invoices.class, AnnotationExamplesTests.Reports.class,
		AnnotationExamplesTests.Renderer.class, AnnotationExamplesTests.Parcels.class, Products.class })
@TestPropertySource(properties = "lock.intended.call-on-this=AnnotationExamplesTests.Parcels#send")
class AnnotationExamplesTests extends ExampleFixture {

	@Autowired
	private Invoices invoices;

	@BeforeEach
	void forgetCommits() {
		this.invoices.commits.clear();
	}

	@Test
	void eachFormOfAKeyLocksWhatTheTableSays(@Autowired Forms forms) throws Throwable {
		assertNeeds("nightly-report", forms::literal);
		assertNeeds("order:7", () -> forms.template(7));
		assertNeeds("order:7", () -> forms.expression(new Order(7)));
		assertNeeds("wallet:alice", () -> forms.several("alice", "bob"));
		assertNeeds("wallet:bob", () -> forms.several("alice", "bob"));
		assertNeeds("order:7", () -> forms.projection(List.of(7L, 8L)));
		assertNeeds("order:8", () -> forms.projection(List.of(7L, 8L)));
	}

	@Test
	void tableOfFormsHasOnlyTestedKeys() {
		List<String> tested = Stream.of(Forms.class.getDeclaredMethods())
			.map((method) -> method.getAnnotation(DistributedLock.class).value())
			.toList();
		assertThat(Pattern.compile("(?m)^\\|[a-z ]+\\| `\"(.+)\"` \\|")
			.matcher(Manual.read(Manual.DOCS.resolve("reference/annotation.md")))
			.results()
			.map((row) -> row.group(1))).hasSizeGreaterThan(3).isSubsetOf(tested);
	}

	@Test
	void keysUseBeansStaticMethodsOptionalPartsAndPositions(@Autowired Keys keys) throws Throwable {
		assertNeeds("order:north:7", () -> keys.archive(7));
		assertNeeds("report:", () -> keys.report(null));
		assertNeeds("order:7", () -> keys.refund(7));
		// The year may end during this test
		Year year = Year.now(ZoneId.systemDefault());
		this.faults.makeBusy(year.plusYears(1).toString());
		this.faults.makeBusy(year.toString());
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(keys::closeYear);
	}

	@Test
	void annotationOfAMethodReplacesThatOfItsClass(@Autowired Products products) throws Throwable {
		assertNeeds("product:7", () -> products.publish(7));
		assertNeeds("product:7", () -> products.index(7));
		this.faults.makeBusy("catalog");
		this.faults.makeBusy("search-index");
		assertThatNoException().isThrownBy(() -> {
			products.rebuild();
			products.publish(7);
			products.index(7);
		});
		// A skipped call looks like one that has run, but an outage names the key
		this.faults.makeUnavailable();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(products::rebuild)
			.withMessageContaining("catalog");
	}

	@Test
	void callersTransactionKeepsTheLockUntilItHasCommitted(@Autowired Shop shop) {
		shop.order(7);
		assertThat(this.invoices.commits).singleElement().extracting(Commit::locked).isEqualTo(List.of("product:7"));
		awaitFree("product:7");
	}

	@Test
	void asynchronousMethodCommitsUnderItsLock(@Autowired Shop shop) {
		shop.bill(7);
		await().until(() -> !this.invoices.commits.isEmpty());
		Commit commit = this.invoices.commits.get(0);
		assertThat(commit.locked()).containsExactly("invoice:7");
		assertThat(commit.thread()).isNotSameAs(Thread.currentThread());
		awaitFree("invoice:7");
	}

	@Test
	void futureKeepsItsLockAndABusyLockSkipsAnOptional(@Autowired Reports reports, @Autowired Renderer renderer) {
		CompletableFuture<String> report = reports.render(7);
		assertThat(reports.preview(7)).isEmpty();
		renderer.started.get(0).complete("done");
		assertThat(report.join()).isEqualTo("done");
		awaitFree("report:7");
		assertThat(reports.preview(7)).contains("Report 7");
	}

	@Test
	void callOnThisRunsWithoutTheLock(@Autowired Parcels parcels) throws Throwable {
		assertNeeds("parcel:7", () -> parcels.send(7));
		this.faults.makeBusy("parcel:7");
		assertThatNoException().isThrownBy(() -> parcels.sendFirst(List.of(7L)));
	}

	public record Order(long id) {
	}

	record Commit(List<String> locked, Thread thread) {
	}

	static class Forms {

		@DistributedLock("nightly-report")
		public void literal() {
		}

		@DistributedLock("order:#{#id}")
		public void template(long id) {
		}

		@DistributedLock("'order:' + #order.id")
		public void expression(Order order) {
		}

		@DistributedLock("{'wallet:' + #from, 'wallet:' + #to}")
		public void several(String from, String to) {
		}

		@DistributedLock("#ids.!['order:' + #this]")
		public void projection(List<Long> ids) {
		}

	}

	static class Keys {

		// Calls the bean named tenants
		@DistributedLock("order:#{@tenants.current()}:#{#id}")
		public void archive(long id) {
		}

		// Without #{...}, this call of a static method would be a literal
		@DistributedLock("#{T(java.time.Year).now()}")
		public void closeYear() {
		}

		// Without ?:, a null region would fail the call
		@DistributedLock("'report:' + (#region ?: '')")
		public void report(String region) {
		}

		// Unlike a parameter's name, #p0 and #a0 work without the compiler's -parameters
		@DistributedLock("order:#{#p0}")
		public void refund(long id) {
		}

	}

	@Component("tenants")
	public static class Tenants {

		public String current() {
			return "north";
		}

	}

	@EnableAsync
	static class Shop {

		@Autowired
		private Stock stock;

		@Autowired
		private Invoices invoices;

		@Transactional
		public void order(long id) {
			// The method take has @DistributedLock
			this.stock.take(id);
			// The lock is still held here
			this.invoices.create(id);
		}

		@Transactional
		@DistributedLock(key = "invoice:#{#id}", waitTime = "1m")
		@Async
		public void bill(long id) {
			this.invoices.create(id);
		}

	}

	static class Stock {

		@DistributedLock(key = "product:#{#id}", mode = LockMode.CORRECTNESS)
		public void take(long id) {
		}

	}

	/** Records the locks that the store has when a transaction has just committed. */
	static class Invoices {

		final List<Commit> commits = new CopyOnWriteArrayList<>();

		@Autowired
		private LockTemplate locks;

		void create(long id) {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCommit() {
					List<String> locked = Stream.of("product:" + id, "invoice:" + id)
						.filter(Invoices.this.locks::isLocked)
						.toList();
					Invoices.this.commits.add(new Commit(locked, Thread.currentThread()));
				}

			});
		}

	}

	static class Reports {

		@Autowired
		private Renderer renderer;

		// Holds the lock until the future completes
		@DistributedLock("report:#{#id}")
		public CompletableFuture<String> render(long id) {
			return this.renderer.start(id);
		}

		// Returns an empty Optional if the lock is busy
		@DistributedLock(key = "report:#{#id}", onBusy = OnBusy.SKIP)
		public Optional<String> preview(long id) {
			return Optional.of("Report " + id);
		}

	}

	static class Renderer {

		final List<CompletableFuture<String>> started = new CopyOnWriteArrayList<>();

		CompletableFuture<String> start(long id) {
			CompletableFuture<String> report = new CompletableFuture<>();
			this.started.add(report);
			return report;
		}

	}

	static class Parcels {

		@DistributedLock("parcel:#{#id}")
		public void send(long id) {
		}

		public void sendFirst(List<Long> ids) {
			// Bypasses the proxy, and so runs without the lock. Startup reports this call
			send(ids.get(0));
		}

	}

}

@DistributedLock(key = "catalog", onBusy = OnBusy.SKIP)
class Products {

	// Locks catalog, as does every public instance method without an annotation
	public void rebuild() {
	}

	// Locks only the product, and throws if it is busy: attributes are never merged
	@DistributedLock("product:#{#id}")
	public void publish(long id) {
	}

	// Needs both locks. The onBusy of the busy lock applies
	@DistributedLock("product:#{#id}")
	@DistributedLock(key = "search-index", onBusy = OnBusy.SKIP)
	public void index(long id) {
	}

}
