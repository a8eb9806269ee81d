package org.lockspring.autoconfigure.internal.store;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.autoconfigure.EtcdConnectionDetails;
import org.lockspring.autoconfigure.ZooKeeperConnectionDetails;
import org.lockspring.autoconfigure.internal.boot.BootVersion;
import org.testcontainers.containers.Container;

import org.springframework.boot.docker.compose.core.RunningService;
import org.springframework.boot.docker.compose.service.connection.DockerComposeConnectionDetailsFactory;
import org.springframework.boot.docker.compose.service.connection.DockerComposeConnectionSource;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/**
 * Connections to etcd and ZooKeeper in a container. The container is either a bean with
 * {@code @ServiceConnection} or a service of Docker Compose. Its image, connection name,
 * or label decides which factory applies.
 */
final class LockServiceConnections {

	private static final List<String> ETCD_IMAGES = List.of("etcd", "coreos/etcd", "etcd-development/etcd");

	private static final int ETCD_PORT = 2379;

	private static final int ZOOKEEPER_PORT = 2181;

	/** A service connection of Spring Boot 3.4 cannot declare SSL. */
	private static final boolean SSL = BootVersion.current().isAtLeast(3, 5);

	private LockServiceConnections() {
	}

	static class EtcdContainer extends ContainerConnectionDetailsFactory<Container<?>, EtcdConnectionDetails> {

		EtcdContainer() {
			super(ETCD_IMAGES);
		}

		@Override
		protected EtcdConnectionDetails getContainerConnectionDetails(ContainerConnectionSource<Container<?>> source) {
			return new EtcdContainerDetails(source);
		}

		private static final class EtcdContainerDetails extends ContainerConnectionDetails<Container<?>>
				implements EtcdConnectionDetails {

			EtcdContainerDetails(ContainerConnectionSource<Container<?>> source) {
				super(source);
			}

			@Override
			public List<String> getEndpoints() {
				return List.of(getContainer().getHost() + ":" + getContainer().getMappedPort(ETCD_PORT));
			}

			@Override
			public @Nullable SslBundle getSslBundle() {
				return SSL ? super.getSslBundle() : null;
			}

		}

	}

	static class EtcdDockerCompose extends DockerComposeConnectionDetailsFactory<EtcdConnectionDetails> {

		EtcdDockerCompose() {
			super(ETCD_IMAGES.toArray(String[]::new));
		}

		@Override
		protected EtcdConnectionDetails getDockerComposeConnectionDetails(DockerComposeConnectionSource source) {
			return new EtcdDockerComposeDetails(source.getRunningService());
		}

		private static final class EtcdDockerComposeDetails extends DockerComposeConnectionDetails
				implements EtcdConnectionDetails {

			private final RunningService service;

			EtcdDockerComposeDetails(RunningService service) {
				super(service);
				this.service = service;
			}

			@Override
			public List<String> getEndpoints() {
				return List.of(this.service.host() + ":" + this.service.ports().get(ETCD_PORT));
			}

			@Override
			public @Nullable SslBundle getSslBundle() {
				return SSL ? getSslBundle(this.service) : null;
			}

		}

	}

	static class ZooKeeperContainer
			extends ContainerConnectionDetailsFactory<Container<?>, ZooKeeperConnectionDetails> {

		ZooKeeperContainer() {
			super("zookeeper");
		}

		@Override
		protected ZooKeeperConnectionDetails getContainerConnectionDetails(
				ContainerConnectionSource<Container<?>> source) {
			return new ZooKeeperContainerDetails(source);
		}

		private static final class ZooKeeperContainerDetails extends ContainerConnectionDetails<Container<?>>
				implements ZooKeeperConnectionDetails {

			ZooKeeperContainerDetails(ContainerConnectionSource<Container<?>> source) {
				super(source);
			}

			@Override
			public String getConnectString() {
				return getContainer().getHost() + ":" + getContainer().getMappedPort(ZOOKEEPER_PORT);
			}

			@Override
			public @Nullable SslBundle getSslBundle() {
				return SSL ? super.getSslBundle() : null;
			}

		}

	}

	static class ZooKeeperDockerCompose extends DockerComposeConnectionDetailsFactory<ZooKeeperConnectionDetails> {

		ZooKeeperDockerCompose() {
			super("zookeeper");
		}

		@Override
		protected ZooKeeperConnectionDetails getDockerComposeConnectionDetails(DockerComposeConnectionSource source) {
			return new ZooKeeperDockerComposeDetails(source.getRunningService());
		}

		private static final class ZooKeeperDockerComposeDetails extends DockerComposeConnectionDetails
				implements ZooKeeperConnectionDetails {

			private final RunningService service;

			ZooKeeperDockerComposeDetails(RunningService service) {
				super(service);
				this.service = service;
			}

			@Override
			public String getConnectString() {
				return this.service.host() + ":" + this.service.ports().get(ZOOKEEPER_PORT);
			}

			@Override
			public @Nullable SslBundle getSslBundle() {
				return SSL ? getSslBundle(this.service) : null;
			}

		}

	}

}
