package org.lockspring.autoconfigure.internal.store;

import java.nio.charset.StandardCharsets;
import java.util.List;

import org.apache.curator.framework.AuthInfo;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.Nullable;
import org.lockspring.autoconfigure.ZooKeeperConnectionDetails;
import org.lockspring.autoconfigure.internal.Addresses;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnBackend;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnLocksEnabled;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnRealStores;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnText;
import org.lockspring.autoconfigure.internal.condition.LockBackendType;
import org.lockspring.zookeeper.ZooKeeperLockBackend;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.StringUtils;

/**
 * Configures the backend 'zookeeper' if the address of a server is known, or if a
 * property names the backend and the application has a client.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(CuratorFramework.class)
@ConditionalOnLocksEnabled
@ConditionalOnRealStores
public class ZooKeeperLockConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnText("lock.zookeeper.connect-string")
	@ConditionalOnMissingBean(ZooKeeperConnectionDetails.class)
	PropertiesZooKeeperConnectionDetails distributedLockZooKeeperConnectionDetails(LockProperties properties,
			ObjectProvider<SslBundles> bundles) {
		LockProperties.ZooKeeper zooKeeper = properties.zookeeper();
		return new PropertiesZooKeeperConnectionDetails(zooKeeper.connectString(), zooKeeper.user(),
				zooKeeper.password(), zooKeeper.ssl().resolve(bundles));
	}

	@Bean
	@ConditionalOnBean(ZooKeeperConnectionDetails.class)
	ZooKeeperTls distributedLockZooKeeperTls() {
		return new ZooKeeperTls();
	}

	@Bean(initMethod = "start")
	@ConditionalOnBean(ZooKeeperConnectionDetails.class)
	@ConditionalOnMissingBean
	CuratorFramework distributedLockCuratorFramework(ZooKeeperConnectionDetails details, LockProperties properties,
			ZooKeeperTls tls) {
		if (details.getConnectString().isEmpty()) {
			throw Addresses.missing("lock.zookeeper.connect-string", "zk-1:2181,zk-2:2181");
		}
		CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
			.connectString(details.getConnectString())
			.sessionTimeoutMs(Math.toIntExact(properties.zookeeper().sessionTimeout().toMillis()))
			.connectionTimeoutMs(Math.toIntExact(properties.zookeeper().timeout().toMillis()))
			.retryPolicy(new RetryOneTime(100));
		if (StringUtils.hasText(details.getUser())) {
			byte[] login = (details.getUser() + ":" + details.getPassword()).getBytes(StandardCharsets.UTF_8);
			builder.authorization(List.of(new AuthInfo("digest", login)))
				.aclProvider(new SameAcl(ZooDefs.Ids.CREATOR_ALL_ACL));
		}
		SslBundle bundle = details.getSslBundle();
		if (bundle != null) {
			// Tracking would replace the addresses with the servers' plaintext ports
			builder.zkClientConfig(tls.clientConfig(bundle)).ensembleTracker(false);
		}
		return builder.build();
	}

	@Bean
	@Conditional(OnAddressOrName.class)
	@ConditionalOnSingleCandidate(CuratorFramework.class)
	@ConditionalOnMissingBean
	ZooKeeperLockBackend distributedLockZooKeeperBackend(CuratorFramework client, LockProperties properties) {
		return new ZooKeeperLockBackend(client, properties.zookeeper().timeout());
	}

	/** Its components implement the methods of the interface. */
	record PropertiesZooKeeperConnectionDetails(String getConnectString, @Nullable String getUser,
			@Nullable String getPassword,
			@Nullable SslBundle getSslBundle) implements ZooKeeperConnectionDetails, AopInfrastructureBean {

	}

	private record SameAcl(List<ACL> getDefaultAcl) implements ACLProvider {

		@Override
		public List<ACL> getAclForPath(String path) {
			return this.getDefaultAcl;
		}

	}

	static class OnAddressOrName extends AnyNestedCondition {

		OnAddressOrName() {
			super(ConfigurationPhase.REGISTER_BEAN);
		}

		@ConditionalOnBean(ZooKeeperConnectionDetails.class)
		static class Address {

		}

		@ConditionalOnBackend(LockBackendType.ZOOKEEPER)
		static class Named {

		}

	}

}
