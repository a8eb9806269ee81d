package org.lockspring.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.locks.Lock;

import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.commons.annotation.Testable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAdapterAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.integration.IntegrationLockRegistry;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.shedlock.ShedLockProvider;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Each row about another library in docs/guide/migration.md has a test: here, or where
 * its feature is tested.
 */
@Tag("slow")
class MigrationTablesTests {

	private static final Path PAGE = Path.of("../docs/guide/migration.md");

	/** The start of each row, in the order of the page, and its test. */
	private static final String ROWS = """
			`LockProvider` bean = shedlock.RollingDeploymentTests#jobRunsOnceEachTimeWithLocksInTheDatabase
			`name` = #nameOfShedLockIsTheKey
			`lockAtMostFor` = shedlock.ShedLockProviderTests#lockEndsAfterLockAtMostFor
			`lockAtLeastFor` = shedlock.ShedLockProviderTests#lockIsKeptForLockAtLeastFor
			a busy lock skips = #nameOfShedLockIsTheKey
			`LockAssert = #toolsOfShedLockWork
			`LockExtender = #toolsOfShedLockWork
			`KeepAliveLockProvider` = #toolsOfShedLockWork
			`LockingTaskExecutor` = #toolsOfShedLockWork
			`usingDbTime()` = jdbc.JdbcClockTests#clockOfTheApplicationDoesNotMatterOnPostgres
			the time of the last run = once.internal.JobLifeTests#newJobBeginsAtOnceUnlessItWaitsForTheNextTick
			the registry's time to live = integration.IntegrationLockRegistryTests#lockHasTheTtlOfTheRegistryOrItsOwn
			`setRenewalTaskScheduler` = core.LongJobTests#registryLockLastsWhileItsThreadLives
			`LockRegistryLeaderInitiator` = integration.IntegrationComponentsTests#leaderLeadsUntilItsInstanceEnds
			`RedisLockType` = redis.RedisWakeUpTests#releaseAndMessageAndAcquisition
			`expireUnusedOlderThan` = core.ManyKeysTests#keysUsedOnceLeaveNothing
			`unlock()` by a non-owner = core.LockRegistryTests#unlockByAnotherThreadOrWithoutLockIsRefused
			`unlock()` after a loss = core.LockRegistryTests#unlockTellsThatALockOfCorrectnessWasLost
			the holder's `tryLock()` = core.LockRegistryTests#allHoldsShareTheNewestEntryIfTheLockWasLost
			`renewLock` fails = integration.IntegrationLockRegistryTests#renewalReportsALoss
			the store is down = #registryReportsAStoreThatIsDown
			`unlock()` inside a transaction = #unlockWaitsForTheTransaction
			a thread ends without = core.LongJobTests#registryLockEndsAfterItsThreadHasDied
			`getLock(name)` = redisson.RedissonDeploymentTests#everyEntryPointHoldsTheRLock
			`lock()` = annotation.DistributedLockTests#noWaitTimeMeansOneAttempt
			`tryLock(waitTime = core.LeaseLifeTests#withoutRenewalTheLossIsNoticedByTheDeadlineAlone
			the same without = composition.LostUnlockTests#minHoldReplacesALeaseThatIsNeverUnlocked
			`lockWatchdogTimeout` = core.LongJobTests#lockIsRenewedWhileItsJobRunsUnlessALimitIsSet
			`unlock()` after a loss = manual.MigrationRowsTests#lostLockNeedsItsUnlockAlthoughIsLockedIsFalse
			`lockAsync` = redisson.RedissonDeploymentTests#everyEntryPointHoldsTheRLock
			`getFencedLock = LockBackendContract#tokensRiseWithEveryAcquisition
			`getMultiLock = annotation.DistributedLockTests#allLocksOrNone
			`getPermitExpirableSemaphore = core.PermitsTests#callersOfTwoInstancesUseAllPermitsAndNeverMore
			`getReadWriteLock = SharedLockContract#readersHoldTheLockTogetherAndNeverBesideAWriter
			`getFairLock = core.LockQueueTests#waitersAreServedInTheOrderTheyCameAndOnlyTheirFirstAsksTheStore
			`RedissonRedLock` = autoconfigure.internal.store.RedlockConfigurationTests#servesTheModesThatNameIt
			`if (lock.isHeldByCurrentThread()) = composition.LostUnlockTests#recipeOfTheGuideLeavesNothingBehind
			`isHeldByCurrentThread()` = #stateOfALockCanBeRead
			`isLocked()` = #stateOfALockCanBeRead
			`forceUnlock()` = autoconfigure.LockActuatorTests#operatorReleasesALockByItsExactOwner
			an old instance holds = redisson.RedissonKindsTests#oldHolderExcludesNewCallersUntilItsRelease
			a new instance holds = redisson.RedissonKindsTests#newHolderExcludesOldCallersAndWakesThem
			the name is the group = redisson.RedissonKindsTests#groupOfAMultiLockIsNoticedAndKept
			renewal, `minHold` = redisson.RedissonDeploymentTests#rlockHasTheTtlOfTheLeaseAndIsRenewedWithIt
			either lock is lost = redisson.RedissonDeploymentTests#lossOfOneHalfEndsTheLeaseAndFreesTheOther
			Redisson cannot reach = redisson.RedissonDeploymentTests#acquisitionWithoutAResponseLeavesNothing
			a thread holds the `RLock` = redisson.RedissonDeploymentTests#lockInsideTheRLockOfItsThreadFails
			a thread holds the new lock = redisson.RedissonDeploymentTests#rlockInsideTheLockIsBusyAndItsWaitIsReported
			`CORRECTNESS` = redisson.RedissonDeploymentTests#contendedCounterLosesNoUpdate
			a [named lock] = redisson.RedissonDeploymentTests#namedLockIsRefusedOnlyOnAListedKey
			`permits` on a listed key = redisson.RedissonDeploymentTests#permitsAreRefusedWhileTheirKeyIsListed
			`@Lock4j(name = #keyOfThePageIsThatOfLock4j
			no `keys` = #keyOfThePageIsThatOfLock4j
			no `name` = #keyOfThePageIsThatOfLock4j
			`acquireTimeout` = annotation.DistributedLockTests#noWaitTimeMeansOneAttempt
			`expire` = core.LeaseLifeTests#withoutRenewalTheLossIsNoticedByTheDeadlineAlone
			`autoRelease = redisson.RedissonDeploymentTests#minHoldKeepsTheRLock
			`LockFailureException` = annotation.DistributedLockTests#busyLockThrowsByDefaultForEveryReturnType
			`keyBuilderStrategy` = annotation.LockKeyBeanTests#beanIsAskedInEachCallAndValuesStayText
			`executor` = autoconfigure.MongoLockAutoConfigurationTests#propertyMovesOnlyItsOwnMode
			`LockTemplate.lock` = #stateOfALockCanBeRead
			""";

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
				LockAdapterAutoConfiguration.class))
		.withBean(Orders.class)
		.withPropertyValues(LongTtl.PROPERTY, "key=job");

	@Test
	void everyRowHasATest() throws Exception {
		List<String> rows = rows();
		List<String> expected = ROWS.lines().toList();
		assertThat(rows).hasSameSizeAs(expected);
		for (int i = 0; i < rows.size(); i++) {
			String[] parts = expected.get(i).split(" = |#", -1);
			assertThat(rows.get(i)).startsWith("| " + parts[0]);
			Class<?> type = parts[1].isEmpty() ? getClass()
					: Class.forName("org.lockspring." + parts[1], false, getClass().getClassLoader());
			assertThat(type.getDeclaredMethods()).as(expected.get(i))
				.anyMatch((method) -> method.getName().equals(parts[2])
						&& MergedAnnotations.from(method).isPresent(Testable.class));
		}
	}

	/** The names are those of lock4j 2.2.7, without its prefix. */
	@ParameterizedTest
	@CsvSource({ "`@Lock4j, order#berlin.7", "no `keys`, order#", "no `name`, com.example.Ordersship#7" })
	void keyOfThePageIsThatOfLock4j(String start, String name) throws IOException {
		String row = rows().stream().filter((each) -> each.startsWith("| " + start)).findFirst().orElseThrow();
		String key = row.replaceFirst(".*`(?:@DistributedLock[(]\")?([^`\"]+)(?:\"[)])?` [|]$", "$1");
		this.application.withPropertyValues("key=" + key, "lock.on-mistake=fail")
			.run((context) -> assertThat(context.getBean(Orders.class).ship("berlin", 7)).isEqualTo(name));
	}

	@Test
	void nameOfShedLockIsTheKey() {
		this.application.run((context) -> {
			SimpleLock lock = context.getBean(LockProvider.class).lock(job()).orElseThrow();
			assertThat(CompletableFuture.supplyAsync(() -> context.getBean(Orders.class).ship("berlin", 7)).join())
				.isNull();
			lock.unlock();
			assertThat(context.getBean(Orders.class).ship("berlin", 7)).isEqualTo("job");
		});
	}

	@Test
	void toolsOfShedLockWork() {
		ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
		this.application.run((context) -> {
			ShedLockProvider provider = context.getBean(ShedLockProvider.class);
			List<Duration> remaining = new ArrayList<>();
			new DefaultLockingTaskExecutor(provider).executeWithLock((Runnable) () -> {
				LockAssert.assertLocked();
				LockExtender.extendActiveLock(Duration.ofDays(2), Duration.ZERO);
				remaining.add(CurrentLock.lease("job").remaining());
			}, job());
			new DefaultLockingTaskExecutor(new KeepAliveLockProvider(provider, timer))
				.executeWithLock((Runnable) () -> remaining.add(CurrentLock.lease("job").remaining()), job());
			assertThat(remaining).extracting(Duration::toDays).containsExactly(1L, 0L);
		});
		timer.shutdownNow();
	}

	@Test
	void registryReportsAStoreThatIsDown() {
		this.application.run((context) -> {
			context.getBean(JdbcLockBackend.class).close();
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> lock(context).tryLock());
		});
	}

	@Test
	void unlockWaitsForTheTransaction() {
		this.application.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
				.executeWithoutResult((status) -> {
					assertThat(lock(context).tryLock()).isTrue();
					lock(context).unlock();
					assertThat(locks.isLocked("job")).isTrue();
				});
			assertThat(locks.isLocked("job")).isFalse();
		});
	}

	@Test
	void stateOfALockCanBeRead() {
		this.application.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			try (LockLease lease = locks.tryAcquire(LockRequest.of("job")).orElseThrow()) {
				assertThat(CurrentLock.isHeld("job") && locks.isLocked("job")).isTrue();
				assertThat(locks.findHolder("job").orElseThrow().remaining()).isPositive();
			}
			assertThat(CurrentLock.isHeld("job") || locks.isLocked("job")).isFalse();
		});
	}

	private static Lock lock(ApplicationContext context) {
		return context.getBean(IntegrationLockRegistry.class).obtain("job");
	}

	private static LockConfiguration job() {
		return new LockConfiguration(Instant.now(), "job", LongTtl.VALUE, Duration.ZERO);
	}

	/** Return the rows of the tables about other libraries, without their heads. */
	private static List<String> rows() throws IOException {
		String page = Files.readString(PAGE);
		return page.substring(page.indexOf("## ShedLock"), page.indexOf("## If it fails"))
			.replaceAll("(?m)^[|].*\\n[|] ---.*\\n", "")
			.lines()
			.filter((line) -> line.startsWith("|"))
			.toList();
	}

	static class Orders {

		@DistributedLock(key = "${key}", onBusy = OnBusy.SKIP)
		public String ship(String shop, long id) {
			return CurrentLock.lease().key();
		}

	}

}
