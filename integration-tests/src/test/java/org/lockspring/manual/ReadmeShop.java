package org.lockspring.manual;

import java.security.Principal;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.annotation.OnBusy;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.testing.ManualScheduler;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.support.JpaRepositoryFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** An application that consists of the README's examples. */
@EnableScheduling
@Import({ ManualScheduler.class, ReadmeShop.Transfers.class, ReadmeShop.Jobs.class, ReadmeShop.Payments.class,
		ReadmeShop.Handlers.class, ReadmeShop.Diary.class })
class ReadmeShop {

	@Bean
	PersistenceManagedTypes managedTypes() {
		return PersistenceManagedTypes.of(Wallet.class.getName());
	}

	@Bean
	JpaRepositoryFactoryBean<Wallets, Wallet, Long> wallets() {
		return new JpaRepositoryFactoryBean<>(Wallets.class);
	}

	interface Wallets extends JpaRepository<Wallet, Long> {

	}

	@Entity
	@Table(name = "wallet")
	static class Wallet {

		@Id
		long id;

		long balance;

		void withdraw(long amount) {
			this.balance -= amount;
		}

		void deposit(long amount) {
			this.balance += amount;
		}

	}

	record Payment(String id, long wallet, long amount) {
	}

	static class Transfers {

		private final Wallets wallets;

		Transfers(Wallets wallets) {
			this.wallets = wallets;
		}

		@Transactional
		@DistributedLock(key = "{'wallet:' + #from, 'wallet:' + #to}", mode = LockMode.CORRECTNESS, waitTime = "5s")
		public void transfer(long from, long to, long amount) {
			this.wallets.findById(from).orElseThrow().withdraw(amount);
			this.wallets.findById(to).orElseThrow().deposit(amount);
		}

	}

	static class Jobs {

		private final Diary files;

		private final Diary invoices;

		private final Diary outbox;

		Jobs(Diary diary) {
			this.files = diary;
			this.invoices = diary;
			this.outbox = diary;
		}

		// One instance runs it, and the others skip it. Nobody repeats a failed run
		@Scheduled(cron = "0 0 3 * * *")
		@DistributedLock("cleanup")
		public void deleteOldFiles() {
			this.files.deleteOld();
		}

		// Commits once a night, at the first call after 03:00. A failed run is repeated
		@Scheduled(cron = "0 */10 * * * *", zone = "UTC")
		@DistributedLock(key = "invoices", mode = LockMode.CORRECTNESS, once = "0 0 3 * * *", fromNextTick = true,
				onBusy = OnBusy.SKIP)
		public void createInvoices() {
			this.invoices.createAll();
		}

		// For fixedDelay and fixedRate: only the elected leader runs it
		@Scheduled(fixedDelay = 5000)
		@LeaderOnly("outbox")
		public void sendOutbox() {
			this.outbox.send();
		}

	}

	static class Payments {

		private final Wallets wallets;

		Payments(Wallets wallets) {
			this.wallets = wallets;
		}

		@Transactional
		@DistributedLock(key = "payment:#{#payment.id}", mode = LockMode.CORRECTNESS, waitTime = "5s", once = "forever")
		public void book(Payment payment) {
			this.wallets.findById(payment.wallet()).orElseThrow().deposit(payment.amount());
		}

	}

	@RestController
	static class Handlers {

		private final Payments payments;

		private final List<String> reviews;

		Handlers(Payments payments, Diary diary) {
			this.payments = payments;
			this.reviews = diary.entries;
		}

		@PostMapping("/payments")
		@DistributedLock(key = "wallet:#{#payment.wallet}", mode = LockMode.CORRECTNESS, waitTime = "5s")
		public String receive(@RequestBody Payment payment) {
			try {
				this.payments.book(payment);
				return "booked";
			}
			catch (WorkAlreadyDoneException ex) {
				return "duplicate";
			}
		}

		@PostMapping("/reviews")
		@RejectDuplicates(user = "#principal?.name")
		public void review(@RequestBody String text, Principal principal) {
			this.reviews.add(text);
		}

	}

	/** What one instance has done outside the database. */
	static class Diary {

		final List<String> entries = new CopyOnWriteArrayList<>();

		void deleteOld() {
			this.entries.add("cleanup");
		}

		void createAll() {
			this.entries.add("invoices");
		}

		void send() {
			this.entries.add("outbox");
		}

	}

}
