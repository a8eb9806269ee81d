package org.lockspring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/**
 * Details for connections of the backend 'zookeeper'. A bean of this type replaces the
 * properties {@code lock.zookeeper.*}, except the timeouts.
 *
 * @since 0.1.0
 */
public interface ZooKeeperConnectionDetails extends ConnectionDetails {

	/**
	 * Return the addresses of the servers.
	 * @return the addresses, for example {@code localhost:2181}. An optional path at the
	 * end limits the client to the nodes below it
	 */
	String getConnectString();

	/**
	 * Return the user to authenticate as, with the scheme {@code digest}.
	 * @return the user, or {@code null} for no authentication
	 */
	default @Nullable String getUser() {
		return null;
	}

	/**
	 * Return the password of the user.
	 * @return the password, or {@code null} for no authentication
	 */
	default @Nullable String getPassword() {
		return null;
	}

	/**
	 * Return the SSL bundle.
	 * @return the bundle, or {@code null} to leave TLS to ZooKeeper's system properties
	 */
	default @Nullable SslBundle getSslBundle() {
		return null;
	}

}
