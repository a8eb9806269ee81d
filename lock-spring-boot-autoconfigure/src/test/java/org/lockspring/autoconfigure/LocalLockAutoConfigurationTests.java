package org.lockspring.autoconfigure;

import org.apache.curator.framework.CuratorFramework;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.memory.MemoryLockBackend;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/** An application with {@code lock.enabled=false}, where no store runs. */
@ExtendWith(OutputCaptureExtension.class)
class LocalLockAutoConfigurationTests {

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
				LocalLockAutoConfiguration.class, LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class))
		.withPropertyValues("spring.datasource.generate-unique-name=true", "lock.tables.initialize=never",
				"lock.zookeeper.connect-string=127.0.0.1:1", "lock.etcd.endpoints=127.0.0.1:1",
				"lock.redlock.nodes=redis://127.0.0.1:1,redis://127.0.0.1:2,redis://127.0.0.1:3",
				"spring.data.redis.port=1");

	@Test
	void methodsRunWithoutAnyStoreWhateverThePropertiesName(CapturedOutput output) {
		for (String backend : new String[] { "redis", "zookeeper", "transaction" }) {
			this.contextRunner
				.withPropertyValues("lock.enabled=false", "lock.efficiency.backend=jdbc",
						"lock.correctness.backend=" + backend)
				.withBean(Accounts.class)
				.run((context) -> {
					assertThat(context).hasNotFailed()
						.hasSingleBean(LockRegistry.class)
						.hasSingleBean(ReactiveLockTemplate.class)
						.doesNotHaveBean(CuratorFramework.class);
					assertThat(context).getBean(LockBackend.class).isInstanceOf(MemoryLockBackend.class);
					for (int i = 0; i < 5; i++) {
						assertThat(context.getBean(Accounts.class).deposit(7)).isTrue();
						assertThat(context.getBean(Accounts.class).count(7)).isTrue();
					}
					context.getBean(LockTemplate.class).execute("key", (lease) -> assertThat(lease.isValid()).isTrue());
				});
		}
		// With 'transaction', the method without @Transactional gets a transaction
		assertThat(Instance.warnings(output)).hasSize(5)
			.filteredOn((line) -> !line.contains("Accounts#count: it has mode = CORRECTNESS"))
			.hasSize(3)
			.allMatch((line) -> line.contains("lock.enabled is false"));
	}

	static class Accounts {

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public boolean deposit(long id) {
			return CurrentLock.fencingToken("account:" + id).value() > 0;
		}

		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public boolean count(long id) {
			return CurrentLock.isHeld("account:" + id);
		}

	}

}
