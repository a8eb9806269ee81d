package org.lockspring.autoconfigure;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Cacheable;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Convert;
import jakarta.persistence.Converter;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.OneToMany;
import org.hibernate.SessionFactory;
import org.hibernate.stat.Statistics;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.persistence.autoconfigure.EntityScan;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Import;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An ordinary web application with JPA and Boot's defaults: one persistence context for
 * each request, a pool of ten connections. Each request reads its account before it calls
 * the locked method.
 */
@Tag("extended")
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
@SpringBootTest(classes = OpenInViewTests.Application.class, webEnvironment = WebEnvironment.RANDOM_PORT,
		properties = { "lock.efficiency.backend=memory", "lock.correctness.backend=memory", "lock.wait-time=20s",
				"spring.datasource.generate-unique-name=true", "spring.datasource.hikari.connection-timeout=10000",
				"spring.jpa.hibernate.ddl-auto=create",
				"logging.level.org.lockspring.autoconfigure.LockFencingAutoConfiguration=debug",
				"spring.jpa.properties.hibernate.cache.region.factory_class=org.lockspring.autoconfigure.LocalCache",
				"spring.jpa.properties.hibernate.generate_statistics=true", "spring.data.redis.port=1" })
class OpenInViewTests {

	private static final HttpClient http = HttpClient.newHttpClient();

	private static volatile CyclicBarrier hasRead = new CyclicBarrier(1);

	@LocalServerPort
	private int port;

	@Autowired
	private JdbcTemplate jdbc;

	@Autowired
	private HikariDataSource pool;

	@Autowired
	private EntityManagerFactory factory;

	@Autowired
	private LockTemplate locks;

	@BeforeEach
	void createAccounts() {
		this.factory.getCache().evictAll();
		hasRead = new CyclicBarrier(1);
		this.jdbc.update("DELETE FROM account_bookings");
		this.jdbc.update("DELETE FROM booking");
		this.jdbc.update("DELETE FROM account");
		for (int id = 1; id <= 30; id++) {
			this.jdbc.update("INSERT INTO account (id, balance, owner) VALUES (?, 100, 'nobody')", id);
		}
	}

	private CompletableFuture<Integer> post(String path) {
		HttpRequest request = HttpRequest.newBuilder(URI.create("http://localhost:" + this.port + path))
			.POST(HttpRequest.BodyPublishers.noBody())
			.build();
		return http.sendAsync(request, BodyHandlers.ofString()).thenApply((response) -> response.statusCode());
	}

	private List<Integer> postTogether(int parties, List<String> paths) throws Exception {
		hasRead = new CyclicBarrier(parties);
		List<CompletableFuture<Integer>> answers = paths.stream().map(this::post).toList();
		List<Integer> statuses = new ArrayList<>();
		for (CompletableFuture<Integer> answer : answers) {
			statuses.add(answer.get(60, TimeUnit.SECONDS));
		}
		return statuses;
	}

	private int balance(int id) {
		return this.jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, id);
	}

	@ParameterizedTest
	@ValueSource(strings = { "by-id", "by-entity", "in-transaction", "by-template", "with-bookings", "in-efficiency" })
	void entityThatTheRequestHasReadBeforeTheLockIsFreshUnderIt(String way) throws Exception {
		String path = "/accounts/1/withdrawals/" + way;
		assertThat(postTogether(4, List.of(path, path, path, path))).containsOnly(200);
		assertThat(balance(1)).isEqualTo(60);
	}

	@Test
	void attributeWithoutEqualsIsNotMistakenForAChange(CapturedOutput output) throws Exception {
		this.jdbc.update("DELETE FROM customer");
		this.jdbc
			.update("INSERT INTO customer (id, credit, settings, city, map) VALUES (1, 100, 'dark', 'Rome', 'big')");
		assertThat(postTogether(3, Collections.nCopies(3, "/customers/1/purchases"))).containsOnly(200);
		assertThat(this.jdbc.queryForObject("SELECT credit FROM customer", Integer.class)).isEqualTo(70);
		assertThat(output.getOut().lines().filter((line) -> line.contains("no equals"))).singleElement()
			.asString()
			.contains("Customer#");
	}

	/** As another instance writes, whose cache is another one. */
	private void setCredit(int credit) {
		assertThat(this.jdbc.update("UPDATE customer SET credit = ?", credit)).isOne();
	}

	@Test
	void lockedMethodDoesNotReadFromTheSecondLevelCache(@Autowired CustomerService service) {
		this.jdbc.update("DELETE FROM customer");
		this.jdbc.update("INSERT INTO customer (id, credit) VALUES (2, 100)");
		service.buy(2);
		assertThat(this.factory.getCache().contains(Customer.class, 2L)).isTrue();
		setCredit(50);
		service.buy(2);
		assertThat(this.jdbc.queryForObject("SELECT credit FROM customer", Integer.class)).isEqualTo(40);
		setCredit(30);
		assertThat(post("/customers/2/purchases").join()).isEqualTo(200);
		assertThat(this.jdbc.queryForObject("SELECT credit FROM customer", Integer.class)).isEqualTo(20);
	}

	@Test
	void requestsDoNotExhaustThePoolWhileTheyWaitForTheirLocks() throws Exception {
		List<String> paths = new ArrayList<>();
		for (int id = 1; id <= 30; id++) {
			paths.add("/accounts/" + id + "/withdrawals/by-id");
		}
		assertThat(postTogether(10, paths)).containsOnly(200);
		assertThat(this.pool.getMaximumPoolSize()).isEqualTo(10);
		for (int id = 1; id <= 30; id++) {
			assertThat(balance(id)).isEqualTo(90);
		}
	}

	/** Each needs another connection than that of its persistence context. */
	@Test
	void requestsDoNotExhaustThePoolWhenTheyHaveTheirLocks() throws Exception {
		assertThat(
				postTogether(10, IntStream.rangeClosed(1, 10).mapToObj((id) -> "/accounts/" + id + "/count").toList()))
			.containsOnly(200);
	}

	@Test
	void changeFromBeforeTheLockIsKeptIfTheRowIsTheSame() {
		assertThat(post("/accounts/1/owner").join()).isEqualTo(200);
		assertThat(this.jdbc.queryForObject("SELECT owner FROM account WHERE id = 1", String.class)).isEqualTo("alice");
		assertThat(balance(1)).isEqualTo(90);
	}

	@Test
	void changeFromBeforeTheLockIsRefusedIfTheRowHasChanged() throws Exception {
		assertThat(postTogether(2, List.of("/accounts/1/owner", "/accounts/1/owner"))).containsExactlyInAnyOrder(200,
				409);
		assertThat(balance(1)).isEqualTo(90);
	}

	@Test
	void checkUnderTheLockAdmitsOneOfTenAdditionsFromBeforeIt() throws Exception {
		assertThat(postTogether(10, Collections.nCopies(10, "/accounts/1/only-booking"))).containsOnlyOnce(200)
			.containsOnly(200, 409);
		assertThat(this.jdbc.queryForObject("SELECT COUNT(*) FROM booking", Integer.class)).isOne();
	}

	@Test
	void changeOfAnEntityThatWasDeletedMeanwhileIsRefused() {
		assertThat(post("/accounts/1/deletion").join()).isEqualTo(409);
	}

	@Test
	void requestWithManyLocksDoesNotReadEachEntityAgainForEachLock() {
		Statistics statistics = this.factory.unwrap(SessionFactory.class).getStatistics();
		statistics.clear();
		assertThat(post("/accounts/withdrawals").join()).isEqualTo(200);
		assertThat(balance(1) + balance(30)).isEqualTo(180);
		// For each account: read it, read the others again, and write it
		assertThat(statistics.getPrepareStatementCount()).isLessThan(4 * 30);
	}

	@Test
	void changeThatNoTransactionHasWrittenUnderTheLockIsReported(CapturedOutput output) {
		assertThat(post("/accounts/1/owner").join()).isEqualTo(200);
		assertThat(output).doesNotContain("no transaction has written");
		assertThat(post("/accounts/1/forgotten-withdrawal").join()).isEqualTo(200);
		assertThat(output).contains("no transaction has written", "'account:1'", "@Transactional");
	}

	@Test
	void changesFromBeforeTheLockAreNotReportedInAnyPersistenceContext(CapturedOutput output) {
		this.jdbc.update("DELETE FROM customer");
		this.jdbc.update("INSERT INTO customer (id, credit) VALUES (1, 100)");
		Object anotherDatabase = new Object();
		try (EntityManager one = this.factory.createEntityManager();
				EntityManager another = this.factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(one));
			TransactionSynchronizationManager.bindResource(anotherDatabase, new EntityManagerHolder(another));
			one.find(Customer.class, 1L).credit = 90;
			another.find(Customer.class, 1L).credit = 90;
			this.locks.execute("customer:1", (lease) -> null);
		}
		finally {
			TransactionSynchronizationManager.unbindResource(this.factory);
			TransactionSynchronizationManager.unbindResource(anotherDatabase);
		}
		assertThat(output.getOut()).doesNotContainPattern("Customer: a lock ends");
	}

	@Test
	void debugLogTellsWhatOpenInViewCosts(CapturedOutput output) {
		assertThat(output).contains("spring.jpa.open-in-view=false", "AccountService#withdraw",
				"AccountService#withdrawInEfficiency");
	}

	@EnableAutoConfiguration
	@EntityScan(basePackageClasses = OpenInViewTests.class)
	@EnableJpaRepositories(considerNestedRepositories = true, basePackageClasses = OpenInViewTests.class)
	@Import({ AccountController.class, AccountService.class, CustomerController.class, CustomerService.class })
	static class Application {

	}

	@Entity(name = "account")
	static class Account {

		@Id
		long id;

		int balance;

		String owner;

		@OneToMany(cascade = CascadeType.ALL)
		List<Booking> bookings = new ArrayList<>();

	}

	@Cacheable
	@Entity(name = "customer")
	static class Customer {

		@Id
		long id;

		int credit;

		@Convert(converter = SettingsConverter.class)
		Settings settings;

		Address address;

	}

	@Embeddable
	static class Address {

		String city;

		@Convert(converter = SettingsConverter.class)
		Settings map;

	}

	/** Has no equals, as many classes whose objects are stored in one column. */
	static class Settings {

		String theme;

	}

	@Converter
	static class SettingsConverter implements AttributeConverter<Settings, String> {

		@Override
		public String convertToDatabaseColumn(Settings settings) {
			return (settings != null) ? settings.theme : null;
		}

		@Override
		public Settings convertToEntityAttribute(String column) {
			if (column == null) {
				return null;
			}
			Settings settings = new Settings();
			settings.theme = column;
			return settings;
		}

	}

	@Entity(name = "booking")
	static class Booking {

		@Id
		@GeneratedValue
		Long id;

	}

	interface Accounts extends JpaRepository<Account, Long> {

	}

	interface Customers extends JpaRepository<Customer, Long> {

	}

	@RestController
	static class CustomerController {

		private final Customers customers;

		private final CustomerService service;

		CustomerController(Customers customers, CustomerService service) {
			this.customers = customers;
			this.service = service;
		}

		@PostMapping("/customers/{id}/purchases")
		void buy(@PathVariable long id) throws Exception {
			this.customers.findById(id).orElseThrow();
			hasRead.await(30, TimeUnit.SECONDS);
			this.service.buy(id);
		}

	}

	static class CustomerService {

		private final Customers customers;

		CustomerService(Customers customers) {
			this.customers = customers;
		}

		@Transactional
		@DistributedLock(key = "customer:#{#id}", mode = LockMode.CORRECTNESS)
		public void buy(long id) {
			this.customers.findById(id).orElseThrow().credit -= 10;
		}

	}

	@RestController
	static class AccountController {

		private final Accounts accounts;

		private final AccountService service;

		private final LockTemplate locks;

		private final JdbcTemplate jdbc;

		AccountController(Accounts accounts, AccountService service, LockTemplate locks, JdbcTemplate jdbc) {
			this.accounts = accounts;
			this.service = service;
			this.locks = locks;
			this.jdbc = jdbc;
		}

		private Account read(long id) throws Exception {
			Account account = this.accounts.findById(id).orElseThrow();
			hasRead.await(30, TimeUnit.SECONDS);
			return account;
		}

		@PostMapping("/accounts/{id}/withdrawals/{way}")
		void withdraw(@PathVariable long id, @PathVariable String way) throws Exception {
			if (way.equals("in-transaction")) {
				this.service.withdrawInTransaction(id, () -> read(id));
				return;
			}
			Account account = read(id);
			switch (way) {
				case "by-id" -> this.service.withdraw(id);
				case "by-entity" -> this.service.withdraw(id, account);
				case "in-efficiency" -> this.service.withdrawInEfficiency(id);
				case "by-template" ->
					this.locks.execute(LockRequest.of("account:" + id).withMode(LockMode.CORRECTNESS), (lease) -> {
						Account found = this.accounts.findById(id).orElseThrow();
						found.balance -= 10;
						return this.accounts.save(found);
					});
				default -> this.service.withdrawWithBooking(id, account);
			}
		}

		@PostMapping("/accounts/withdrawals")
		void withdrawFromAll() {
			for (int id = 1; id <= 30; id++) {
				this.service.withdraw(id);
			}
		}

		@PostMapping("/accounts/{id}/count")
		void count(@PathVariable long id) throws Exception {
			read(id);
			this.locks.execute("account:" + id, (lease) -> {
				hasRead.await(30, TimeUnit.SECONDS);
				return this.jdbc.queryForObject("SELECT COUNT(*) FROM account", Integer.class);
			});
		}

		@PostMapping("/accounts/{id}/owner")
		void rename(@PathVariable long id) throws Exception {
			Account account = read(id);
			account.owner = "alice";
			this.service.withdraw(id);
		}

		@PostMapping("/accounts/{id}/forgotten-withdrawal")
		void withdrawWithoutTransaction(@PathVariable long id) {
			this.service.withdrawWithoutTransaction(id);
		}

		@PostMapping("/accounts/{id}/deletion")
		void withdrawFromDeleted(@PathVariable long id) throws Exception {
			Account account = read(id);
			this.jdbc.update("DELETE FROM account WHERE id = ?", id);
			this.service.withdraw(id, account);
		}

		@PostMapping("/accounts/{id}/only-booking")
		void bookOnce(@PathVariable long id) throws Exception {
			Account account = this.accounts.findById(id).orElseThrow();
			account.bookings.add(new Booking());
			hasRead.await(30, TimeUnit.SECONDS);
			this.locks.execute(LockRequest.of("account:" + id).withMode(LockMode.CORRECTNESS), (lease) -> {
				if (account.bookings.size() > 1) {
					throw new ResponseStatusException(HttpStatus.CONFLICT);
				}
				return this.accounts.save(account);
			});
		}

		@ExceptionHandler
		@ResponseStatus(HttpStatus.CONFLICT)
		void conflict(OptimisticLockingFailureException ex) {
		}

	}

	static class AccountService {

		private final Accounts accounts;

		private final LockTemplate locks;

		AccountService(Accounts accounts, LockTemplate locks) {
			this.accounts = accounts;
			this.locks = locks;
		}

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public void withdraw(long id) {
			this.accounts.findById(id).orElseThrow().balance -= 10;
		}

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public void withdraw(long id, Account account) {
			account.balance -= 10;
		}

		@Transactional
		@DistributedLock("account:#{#id}")
		public void withdrawInEfficiency(long id) {
			this.accounts.findById(id).orElseThrow().balance -= 10;
		}

		/** Forgets to save the account. */
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public void withdrawWithoutTransaction(long id) {
			this.accounts.findById(id).orElseThrow().balance -= 10;
		}

		/** Each withdrawal sees the bookings of those before it. */
		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public void withdrawWithBooking(long id, Account account) {
			account.bookings.add(new Booking());
			account.balance = 100 - 10 * account.bookings.size();
		}

		@Transactional
		public void withdrawInTransaction(long id, Callable<Account> read) throws Exception {
			read.call();
			this.locks.execute(LockRequest.of("account:" + id).withMode(LockMode.CORRECTNESS), (lease) -> {
				this.accounts.findById(id).orElseThrow().balance -= 10;
				return null;
			});
		}

	}

}
