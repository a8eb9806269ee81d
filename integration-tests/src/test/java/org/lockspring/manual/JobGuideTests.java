package org.lockspring.manual;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.ManualScheduler;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The short examples of docs/guide/jobs.md. */
@Tag("extended")
class JobGuideTests {

	private final Queue<String> diary = new ConcurrentLinkedQueue<>();

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withUserConfiguration(ExampleApplication.class)
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory");

	@Test
	void jobsWithOneKeyBothRun() {
		ApplicationContextRunner jobs = this.application.withBean(CatalogJobs.class, new Catalog(this.diary));
		jobs.withBean(ManualScheduler.class).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockLease busy = locks.acquireDetached(LockRequest.of("catalog"));
			List.of("importPrices", "exportPrices")
				.forEach((job) -> new SimpleAsyncTaskExecutor()
					.execute(() -> context.getBean(ManualScheduler.class).fire(job)));
			await().until(() -> locks.locks().size() == 3);
			busy.close();
			await().untilAsserted(() -> assertThat(this.diary).containsExactlyInAnyOrder("import", "export"));
		});
		jobs.withConfiguration(AutoConfigurations.of(TaskSchedulingAutoConfiguration.class))
			.withPropertyValues("spring.task.scheduling.pool.size=3")
			.run((context) -> assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty());
	}

	@Test
	void eachTenantIsBilledOnceInATransactionOfItsOwn() {
		this.application.withBean(Billing.class, this.diary).withBean(BillingJob.class).run((context) -> {
			context.getBean(BillingJob.class).billAllTenants();
			context.getBean(BillingJob.class).billAllTenants();
			assertThat(this.diary).hasSize(2).allMatch((transaction) -> transaction.endsWith("billUnbilledCustomers"));
			assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
		});
	}

	@EnableScheduling
	static class CatalogJobs {

		private final Catalog catalog;

		CatalogJobs(Catalog catalog) {
			this.catalog = catalog;
		}

		@Scheduled(cron = "0 0 3 * * *")
		@DistributedLock(key = "catalog", waitTime = "30m")
		public void importPrices() {
			this.catalog.importPrices();
		}

		@Scheduled(cron = "0 0 3 * * *")
		@DistributedLock(key = "catalog", waitTime = "30m")
		public void exportPrices() {
			this.catalog.exportPrices();
		}

	}

	record Catalog(Queue<String> diary) {

		void importPrices() {
			this.diary.add("import");
		}

		void exportPrices() {
			this.diary.add("export");
		}

	}

	static class BillingJob {

		private final Tenants tenants = new Tenants(List.of("north", "south"));

		private final Billing billing;

		BillingJob(Billing billing) {
			this.billing = billing;
		}

		@Scheduled(cron = "0 */10 * * * *", zone = "UTC")
		@DistributedLock(key = "billing", mode = LockMode.CORRECTNESS, once = "@monthly", onBusy = OnBusy.SKIP)
		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		public void billAllTenants() {
			for (String tenant : this.tenants.names()) {
				this.tenants.runAs(tenant, this.billing::billUnbilledCustomers);
			}
		}

	}

	/** {@code TenantLoopTests} has tenants with databases of their own. */
	record Tenants(List<String> names) {

		void runAs(String tenant, Runnable work) {
			assertThat(this.names).contains(tenant);
			work.run();
		}

	}

	static class Billing {

		private final Queue<String> diary;

		Billing(Queue<String> diary) {
			this.diary = diary;
		}

		@Transactional
		public void billUnbilledCustomers() {
			this.diary.add(TransactionSynchronizationManager.getCurrentTransactionName());
		}

	}

}
