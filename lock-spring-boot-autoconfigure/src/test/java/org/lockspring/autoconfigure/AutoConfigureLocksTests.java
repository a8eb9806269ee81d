package org.lockspring.autoconfigure;

import java.time.LocalDate;
import java.time.ZoneId;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.annotation.OnBusy;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.once.CurrentRun;
import org.lockspring.once.LockRuns;
import org.mockito.Mockito;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * The tests of a user whose application names stores that do not run. A repeated test
 * shows that its first run leaves nothing in the cached context.
 */
@Tag("extended")
class AutoConfigureLocksTests {

	private static final String PRODUCTION = "spring.config.import=classpath:org/lockspring/autoconfigure/production.properties";

	@Nested
	@WebMvcTest(properties = PRODUCTION)
	@AutoConfigureLocks
	@ContextConfiguration(classes = { Shop.class, Nightly.class })
	class OfTheWeb {

		@Autowired
		private MockMvcTester mvc;

		@Autowired
		private LockFaults faults;

		@MockitoBean
		private Wallets wallets;

		@RepeatedTest(2)
		void rejectsADoubleClick() {
			assertThat(this.mvc.post().uri("/comments").content("first")).hasStatusOk();
			assertThat(this.mvc.post().uri("/comments").content("first")).hasStatus(409);
			assertThat(this.mvc.post().uri("/comments").content("second")).hasStatusOk();
		}

		@RepeatedTest(2)
		void answersEachFault() {
			assertThat(this.mvc.post().uri("/order")).hasStatusOk();
			this.faults.makeBusy("order");
			assertThat(this.mvc.post().uri("/order")).hasStatus(409);
			this.faults.makeUnavailable();
			assertThat(this.mvc.post().uri("/order")).hasStatus(503);
		}

		@RepeatedTest(2)
		void acceptsAWebhookOnceWithoutADatabase() {
			assertThat(this.mvc.post().uri("/events?id=1")).hasStatusOk();
			assertThat(this.mvc.post().uri("/events?id=1")).hasStatus(409);
			Mockito.verify(this.wallets).credit(1);
		}

		@Test
		void repeatsAWebhookThatHasFailed() {
			Mockito.doThrow(new IllegalStateException()).doNothing().when(this.wallets).credit(2);
			assertThat(this.mvc.post().uri("/events?id=2")).hasFailed();
			assertThat(this.mvc.post().uri("/events?id=2")).hasStatusOk();
		}

		@RepeatedTest(2)
		void runsAJobThatIsMadeDue(@Autowired Nightly job) {
			assertThat(job.run()).as("before the first tick").isNull();
			assertRunsOnceAfterEachMakeDue(job, this.faults);
		}

		@Test
		void aLeaderOutlivesTheReset(@Autowired LockTemplate locks, @Autowired Nightly job) {
			assertThat(job.lead()).isEqualTo("leads");
			this.faults.reset();
			assertThat(locks.findHolder("leader:jobs")).isPresent();
		}

	}

	@Nested
	@WebMvcTest(properties = "spring.data.redis.port=1")
	@ImportAutoConfiguration({ LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class })
	@ContextConfiguration(classes = Empty.class)
	class WithoutTheAnnotation {

		@MockitoBean
		private Wallets wallets;

		@Test
		void aMockNeedsNeitherAStoreNorADatabase() {
			this.wallets.credit(1);
			this.wallets.credit(1);
			Mockito.verify(this.wallets, Mockito.times(2)).credit(1);
		}

	}

	@Nested
	@DataJpaTest(properties = PRODUCTION)
	@AutoConfigureLocks
	@ContextConfiguration(classes = Entities.class)
	@Import({ Wallets.class, Nightly.class })
	class OfTheRepositories {

		@MockitoSpyBean
		private Wallets wallets;

		@Autowired
		private LockFaults faults;

		@RepeatedTest(2)
		void creditsOnce(@Autowired EntityManager entities) {
			this.wallets.credit(1);
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(() -> this.wallets.credit(1));
			assertThat(entities.find(Credit.class, 1L)).isNotNull();
		}

		@Test
		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		void aLostLockRollsBack(@Autowired EntityManager entities) {
			this.faults.lose("credit:2");
			assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.wallets.credit(2));
			assertThat(entities.find(Credit.class, 2L)).isNull();
		}

		@RepeatedTest(2)
		void runsAJobThatIsMadeDue(@Autowired Nightly job) {
			assertRunsOnceAfterEachMakeDue(job, this.faults);
		}

	}

	@Nested
	@SpringBootTest(classes = Whole.class, properties = PRODUCTION)
	@AutoConfigureLocks
	@TestPropertySource(properties = { "lock.ttl=20s", "spring.datasource.hikari.auto-commit=false" })
	@ExtendWith(OutputCaptureExtension.class)
	class OfTheApplication {

		@Autowired
		private LockFaults faults;

		@Autowired
		private Nightly job;

		@Test
		void runsAJobThatIsMadeDue(@Autowired LockRuns runs, CapturedOutput output) {
			assertThat(this.job.run()).as("before the first tick").isNull();
			assertThat(this.job.run()).isNull();
			assertRunsOnceAfterEachMakeDue(this.job, this.faults);
			assertThat(runs.findLast("nightly")).isPresent();
			assertThat(output.getAll()).containsOnlyOnce("LockFaults.makeDue");
		}

		@RepeatedTest(2)
		void aMinHoldEndsWithItsTest() {
			this.job.close();
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(this.job::close);
		}

	}

	private static void assertRunsOnceAfterEachMakeDue(Nightly job, LockFaults faults) {
		for (int i = 0; i < 2; i++) {
			faults.makeDue("nightly");
			assertThat(job.run()).isEqualTo(LocalDate.now(ZoneId.systemDefault()).withDayOfYear(1));
			assertThat(job.run()).as("a duplicate").isNull();
		}
	}

	@Test
	void makeDueNeedsAnApplication() {
		LockFaults faults = new LockFaults(new MemoryLockBackend(), new LockSettings("test"));
		assertThatIllegalStateException().isThrownBy(() -> faults.makeDue("nightly"))
			.withMessageContaining("@AutoConfigureLocks");
	}

	@Configuration(proxyBeanMethods = false)
	static class Empty {

	}

	@Configuration(proxyBeanMethods = false)
	@AutoConfigurationPackage
	static class Entities {

		@Bean
		PersistenceManagedTypes types() {
			return PersistenceManagedTypes.of(Credit.class.getName());
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, DataSourceAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class })
	@Import(Nightly.class)
	static class Whole {

	}

	@RestController
	static class Shop {

		@Autowired
		private Wallets wallets;

		@PostMapping("/comments")
		@RejectDuplicates(within = "1h")
		public String comment(@RequestBody String text) {
			return text;
		}

		@PostMapping("/order")
		@DistributedLock("order")
		public String order() {
			return CurrentLock.lease().key();
		}

		@PostMapping("/events")
		@DistributedLock(key = "event:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void event(@RequestParam long id) {
			this.wallets.credit(id);
		}

	}

	static class Wallets {

		@PersistenceContext
		private EntityManager entities;

		@Transactional
		@DistributedLock(key = "credit:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void credit(long id) {
			Credit credit = new Credit();
			credit.id = id;
			this.entities.persist(credit);
		}

	}

	static class Nightly {

		@DistributedLock(key = "nightly", mode = LockMode.CORRECTNESS, once = "@yearly", fromNextTick = true,
				onBusy = OnBusy.SKIP)
		public LocalDate run() {
			return CurrentRun.period().begin().toLocalDate();
		}

		@DistributedLock(key = "closing", minHold = "1h")
		public void close() {
		}

		@LeaderOnly("jobs")
		public String lead() {
			return "leads";
		}

	}

	@Entity(name = "locked_credit")
	static class Credit {

		@Id
		long id;

	}

}
