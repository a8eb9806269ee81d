package org.lockspring.autoconfigure.internal.store;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;

import javax.net.ssl.SSLException;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import org.jspecify.annotations.Nullable;
import org.lockspring.autoconfigure.EtcdConnectionDetails;
import org.lockspring.autoconfigure.internal.Addresses;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnLocksEnabled;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnRealStores;
import org.lockspring.autoconfigure.internal.condition.OnListCondition;
import org.lockspring.etcd.EtcdLockBackend;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.StringUtils;

/**
 * Configures the backend 'etcd' if the address of a server is known.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(Client.class)
@ConditionalOnLocksEnabled
@ConditionalOnRealStores
public class EtcdLockConfiguration implements AopInfrastructureBean {

	@Bean
	@Conditional(OnEndpoints.class)
	@ConditionalOnMissingBean(EtcdConnectionDetails.class)
	PropertiesEtcdConnectionDetails distributedLockEtcdConnectionDetails(LockProperties properties,
			ObjectProvider<SslBundles> bundles) {
		LockProperties.Etcd etcd = properties.etcd();
		return new PropertiesEtcdConnectionDetails(etcd.endpoints(), etcd.user(), etcd.password(),
				etcd.ssl().resolve(bundles));
	}

	/** Not a default candidate, because its timeouts suit only locks. */
	@Bean(defaultCandidate = false)
	@ConditionalOnBean(EtcdConnectionDetails.class)
	@ConditionalOnMissingBean(name = "distributedLockEtcdClient")
	Client distributedLockEtcdClient(EtcdConnectionDetails details, LockProperties properties) throws SSLException {
		if (details.getEndpoints().isEmpty()) {
			throw Addresses.missing("lock.etcd.endpoints", "http://etcd-1:2379,http://etcd-2:2379");
		}
		SslBundle bundle = details.getSslBundle();
		String scheme = (bundle != null) ? "https://" : "http://";
		List<URI> endpoints = details.getEndpoints()
			.stream()
			.map((endpoint) -> URI.create(endpoint.contains("://") ? endpoint : scheme + endpoint))
			.toList();
		ClientBuilder builder = EtcdLockBackend.clientBuilder(properties.etcd().timeout()).endpoints(endpoints);
		if (StringUtils.hasText(details.getUser()) && details.getPassword() != null) {
			builder.user(ByteSequence.from(details.getUser(), StandardCharsets.UTF_8))
				.password(ByteSequence.from(details.getPassword(), StandardCharsets.UTF_8));
		}
		if (bundle != null || endpoints.stream().anyMatch((endpoint) -> "https".equals(endpoint.getScheme()))) {
			builder.sslContext(sslContext(bundle));
		}
		return builder.build();
	}

	/**
	 * Use the TLS implementation of the JDK, so that a bundle has the same meaning as
	 * elsewhere, even if a native library is on the class path.
	 */
	private static SslContext sslContext(@Nullable SslBundle bundle) throws SSLException {
		SslContextBuilder builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
		if (bundle != null) {
			String[] ciphers = bundle.getOptions().getCiphers();
			builder.keyManager(bundle.getManagers().getKeyManagerFactory())
				.trustManager(bundle.getManagers().getTrustManagerFactory())
				.protocols(bundle.getOptions().getEnabledProtocols());
			if (ciphers != null) {
				builder.ciphers(List.of(ciphers));
			}
		}
		return builder.build();
	}

	@Bean
	@ConditionalOnBean(EtcdConnectionDetails.class)
	@ConditionalOnMissingBean
	EtcdLockBackend distributedLockEtcdBackend(@Qualifier("distributedLockEtcdClient") Client client,
			@Qualifier("lockEtcdClient") ObjectProvider<Client> ownClient, EtcdConnectionDetails details,
			LockProperties properties) {
		return new EtcdLockBackend(ownClient.getIfAvailable(() -> client), properties.etcd().timeout(),
				String.join(",", details.getEndpoints()));
	}

	/** Its components implement the methods of the interface. */
	record PropertiesEtcdConnectionDetails(List<String> getEndpoints, @Nullable String getUser,
			@Nullable String getPassword,
			@Nullable SslBundle getSslBundle) implements EtcdConnectionDetails, AopInfrastructureBean {

	}

	static class OnEndpoints extends OnListCondition {

		OnEndpoints() {
			super("lock.etcd.endpoints");
		}

	}

}
