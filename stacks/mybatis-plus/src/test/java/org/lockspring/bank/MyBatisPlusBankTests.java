package org.lockspring.bank;

import java.time.Duration;

import com.alibaba.druid.filter.stat.StatFilter;
import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.wall.WallFilter;
import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.baomidou.dynamic.datasource.ds.ItemDataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.bank.Call.Tenant;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;
import org.redisson.spring.data.connection.RedissonConnectionFactory;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

@UsesServer({ "redis", "mysql" })
class MyBatisPlusBankTests {

	private static final Duration TTL = Duration.ofSeconds(6);

	@ParameterizedTest
	@ValueSource(strings = { "redis", "jdbc", "transaction" })
	void bankIsCorrectAndGetsNoReport(String backend) {
		Stack stack = new MyBatisPlusStack(backend);
		try (Bank bank = new Bank(stack, backend)) {
			assertThat(bank.branches().get(0).bean(RedisConnectionFactory.class))
				.isInstanceOf(RedissonConnectionFactory.class);
			Workload.check(bank);
			assertThat(bank.fillPool()).as("locks beside a full pool").containsOnly("done");
			if (bank.hasLeases()) {
				checkThatALeaseOutlivesItsTtl(stack, bank.branches().get(0), bank.branches().get(1));
			}
			assertThat(bank.reports()).isEmpty();
			bank.branches().forEach(MyBatisPlusBankTests::checkRefusalsOfTheWall);
		}
	}

	private static void checkThatALeaseOutlivesItsTtl(Stack stack, Branch holder, Branch rival) {
		// Awaitility polls on another thread, which cannot re-enter the lock
		Runnable enter = () -> closeBooks(stack, rival, () -> {
		});
		closeBooks(stack, holder, () -> await().during(TTL.plusSeconds(1))
			.untilAsserted(() -> assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(enter::run)));
		await().ignoreException(LockNotAcquiredException.class).untilAsserted(enter::run);
	}

	private static void closeBooks(Stack stack, Branch branch, Runnable work) {
		LockRequest request = LockRequest.of(Tenant.NORTH + ":books")
			.withMode(LockMode.CORRECTNESS)
			.withTtl(TTL)
			.withWaitTime(Duration.ZERO);
		try (Stack.Scope scope = stack.choose(Tenant.NORTH)) {
			branch.bean(LockTemplate.class).execute(request, (lease) -> {
				// Before the transaction, whose claim would keep a rival out too
				work.run();
				branch.bean(TransactionTemplate.class)
					.executeWithoutResult((status) -> branch.bean(Ledger.class).book("closing", 0, 1, 0));
				return true;
			});
		}
	}

	/** No call would notice the refusal of a background statement. */
	private static void checkRefusalsOfTheWall(Branch branch) {
		for (Tenant tenant : Tenant.values()) {
			ItemDataSource target = (ItemDataSource) branch.bean(DynamicRoutingDataSource.class)
				.getDataSource(tenant.name());
			DruidDataSource pool = (DruidDataSource) target.getRealDataSource();
			assertThat(pool.getProxyFilters()).hasAtLeastOneElementOfType(StatFilter.class)
				.filteredOn(WallFilter.class::isInstance)
				.map((wall) -> ((WallFilter) wall).getProvider())
				.singleElement()
				.satisfies((wall) -> {
					assertThat(wall.getCheckCount()).isPositive();
					// The library replaces this probe when it is refused
					assertThat(wall.getBlackList()).isSubsetOf("SET TRANSACTION READ WRITE");
				});
		}
	}

}
