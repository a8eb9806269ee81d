package org.lockspring.upgrade;

import java.time.Duration;

import io.etcd.jetcd.Client;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockEtcdProperties;
import org.lockspring.autoconfigure.LockProperties;
import org.lockspring.autoconfigure.LockReactiveAutoConfiguration;
import org.lockspring.autoconfigure.LockRedlockProperties;
import org.lockspring.autoconfigure.LockZooKeeperProperties;
import org.lockspring.core.LockTemplate;
import org.lockspring.etcd.EtcdLockBackend;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.FreePorts;
import org.mockito.Mockito;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The API of {@code 56ccef5} beside code that was written for later releases. */
class RestoredApiTests {

	private static final Duration HOUR = Duration.ofHours(1);

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockReactiveAutoConfiguration.class));

	/** An ambiguous or deprecated call would not compile. */
	@Test
	void lambdasAndMethodReferencesSelectTheCallback() {
		LockLease lease = new FirstReleaseApiTests.StubLease();
		LockLease ofLambda = CurrentLock.with(lease, () -> CurrentLock.lease("stub"));
		LockLease ofReference = CurrentLock.with(lease, CurrentLock::lease);
		assertThat(ofLambda).isSameAs(ofReference).isSameAs(lease);
	}

	@Test
	void stubbedLeaseNeverIgnoresAMinHold() {
		LockLease lease = new FirstReleaseApiTests.StubLease();
		lease.extend(HOUR, null);
		assertThat(lease.remaining()).isEqualTo(HOUR);
		assertThatExceptionOfType(UnsupportedOperationException.class).isThrownBy(() -> lease.extend(HOUR, HOUR))
			.withMessageContainingAll("StubLease", "extend(Duration, Duration)");
	}

	@Test
	void leaseWithoutAnyExtensionNamesTheMissingMethod() {
		assertThatExceptionOfType(UnsupportedOperationException.class)
			.isThrownBy(() -> new Inextensible("k", "k", LockMode.EFFICIENCY, null, true, HOUR).extend(HOUR))
			.withMessageContaining("Inextensible");
	}

	@Test
	void aliasYieldsToTheBeanOfALaterStarter() {
		this.contextRunner.withConfiguration(AutoConfigurations.of(LaterStarter.class)).run((context) -> {
			assertThat(context.getBean("lockTemplate")).isEqualTo("theirs");
			assertThat(context.getBean("lockSettings")).isEqualTo("theirs");
			assertThat(context).hasSingleBean(LockTemplate.class).doesNotHaveBean("lockRegistry");
		});
	}

	@Test
	@Tag("extended")
	void beansKeepTheNamesThatTheirClassesHad() {
		this.contextRunner.withConfiguration(AutoConfigurations.of(LockAnnotationAutoConfiguration.class))
			.run((context) -> assertThat(context).hasBean("org.lockspring.autoconfigure.KafkaProtection")
				.hasBean("org.lockspring.internal.runtime.KafkaProtection")
				.hasBean("org.lockspring.internal.runtime.RabbitProtection")
				.hasBean("org.lockspring.internal.runtime.JmsProtection")
				.hasBean("org.lockspring.annotation.RetryPostProcessor")
				.hasBean("org.lockspring.annotation.LastAdvicePostProcessor"));
	}

	@Test
	void aliasYieldsToTheBeanOfAParentContext() {
		new ApplicationContextRunner().withBean("lockTemplate", String.class, () -> "theirs")
			.run((parent) -> this.contextRunner.withParent(parent)
				.run((context) -> assertThat(context.getBean("lockTemplate")).isEqualTo("theirs")));
	}

	@Test
	@SuppressWarnings("deprecation")
	void deprecatedPropertyTypesHaveTheBoundValues() {
		this.contextRunner
			.withPropertyValues("lock.etcd.user=u", "lock.etcd.password=p", "lock.zookeeper.user=v",
					"lock.redlock.confirm=true")
			.run((context) -> {
				LockProperties bound = context.getBean(LockProperties.class);
				assertThat(context.getBean(LockEtcdProperties.class)).usingRecursiveComparison()
					.isEqualTo(bound.etcd());
				assertThat(context.getBean(LockRedlockProperties.class)).usingRecursiveComparison()
					.isEqualTo(bound.redlock());
				assertThat(context.getBean(LockZooKeeperProperties.class)).isEqualTo(
						new LockZooKeeperProperties(null, Duration.ofSeconds(15), Duration.ofSeconds(2), "v", null));
			});
	}

	@Test
	void ownEtcdClientHoldsTheLocks() {
		Client own = Mockito.mock();
		this.contextRunner.withPropertyValues("lock.etcd.endpoints=127.0.0.1:" + FreePorts.next())
			.withBean("lockEtcdClient", Client.class, () -> own)
			.run((context) -> assertThat(context.getBean(EtcdLockBackend.class)).extracting("client").isSameAs(own));
	}

	record Inextensible(String key, String name, LockMode mode, FencingToken fencingToken, boolean isValid,
			Duration remaining) implements LockLease {

		@Override
		public void close() {
		}

	}

	@AutoConfiguration(after = LockReactiveAutoConfiguration.class)
	static class LaterStarter {

		@Bean({ "lockTemplate", "lockSettings" })
		String lockTemplate() {
			return "theirs";
		}

	}

}
