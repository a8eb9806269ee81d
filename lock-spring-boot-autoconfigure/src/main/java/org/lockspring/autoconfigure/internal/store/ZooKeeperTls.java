package org.lockspring.autoconfigure.internal.store;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

import javax.net.ssl.SSLParameters;

import org.apache.zookeeper.ClientCnxnSocketNetty;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.ssl.SslBundle;

/**
 * Translates an SSL bundle for the ZooKeeper client, which reads its keys only from
 * files, at every connection attempt. The temporary files are encrypted with a password
 * that exists only in memory.
 */
public final class ZooKeeperTls implements AutoCloseable, AopInfrastructureBean {

	private static final String KEY_STORE = "zookeeper.ssl.keyStore.";

	private static final String TRUST_STORE = "zookeeper.ssl.trustStore.";

	private static final String TYPE = "PKCS12";

	private final String password = UUID.randomUUID().toString();

	/** The contents of the files, by the property that names their location. */
	private final Map<String, byte[]> contents = new HashMap<>();

	private final Map<String, Path> files = new HashMap<>();

	public synchronized ZKClientConfig clientConfig(SslBundle bundle) {
		ZKClientConfig config = new ZKClientConfig() {

			@Override
			public String getProperty(String key, String defaultValue) {
				String location = location(key);
				return (location != null) ? location : super.getProperty(key, defaultValue);
			}

		};
		config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
		config.setProperty(ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, ClientCnxnSocketNetty.class.getName());
		SSLParameters defaults = bundle.createSslContext().getDefaultSSLParameters();
		config.setProperty("zookeeper.ssl.enabledProtocols", String.join(",",
				Objects.requireNonNullElseGet(bundle.getOptions().getEnabledProtocols(), defaults::getProtocols)));
		config.setProperty("zookeeper.ssl.ciphersuites", String.join(",",
				Objects.requireNonNullElseGet(bundle.getOptions().getCiphers(), defaults::getCipherSuites)));
		try {
			add(config, KEY_STORE, keys(bundle));
			add(config, TRUST_STORE, certificates(bundle));
		}
		catch (GeneralSecurityException | IOException ex) {
			throw new InvalidLockDefinitionException("lock.zookeeper.ssl.bundle",
					"its keys cannot be copied to a temporary file for the ZooKeeper client: " + ex,
					"Use a bundle with exportable keys and make java.io.tmpdir writable, or declare a CuratorFramework bean");
		}
		return config;
	}

	private @Nullable KeyStore keys(SslBundle bundle) throws GeneralSecurityException, IOException {
		KeyStore source = bundle.getStores().getKeyStore();
		if (source == null) {
			return null;
		}
		String alias = bundle.getKey().getAlias();
		String secret = (bundle.getKey().getPassword() != null) ? bundle.getKey().getPassword()
				: bundle.getStores().getKeyStorePassword();
		KeyStore copy = emptyStore();
		for (String name : (alias != null) ? List.of(alias) : Collections.list(source.aliases())) {
			if (source.entryInstanceOf(name, KeyStore.PrivateKeyEntry.class)) {
				copy.setKeyEntry(name, source.getKey(name, (secret != null) ? secret.toCharArray() : null),
						this.password.toCharArray(), source.getCertificateChain(name));
			}
		}
		return copy;
	}

	private static @Nullable KeyStore certificates(SslBundle bundle) throws GeneralSecurityException, IOException {
		KeyStore source = bundle.getStores().getTrustStore();
		if (source == null) {
			return null;
		}
		KeyStore copy = emptyStore();
		for (String name : Collections.list(source.aliases())) {
			if (source.getCertificate(name) != null) {
				copy.setCertificateEntry(name, source.getCertificate(name));
			}
		}
		return copy;
	}

	private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
		KeyStore store = KeyStore.getInstance(TYPE);
		store.load(null, null);
		return store;
	}

	private void add(ZKClientConfig config, String prefix, @Nullable KeyStore store)
			throws GeneralSecurityException, IOException {
		// The configuration begins with the system properties, which the bundle replaces
		config.setProperty(prefix + "location", "");
		config.setProperty(prefix + "passwordPath", "");
		if (store != null) {
			ByteArrayOutputStream content = new ByteArrayOutputStream();
			store.store(content, this.password.toCharArray());
			this.contents.put(prefix + "location", content.toByteArray());
			write(prefix + "location", content.toByteArray());
			config.setProperty(prefix + "password", this.password);
			config.setProperty(prefix + "type", TYPE);
		}
	}

	/**
	 * Return the file that a property names. It is written again if the system has
	 * removed old temporary files.
	 */
	private synchronized @Nullable String location(String property) {
		byte[] content = this.contents.get(property);
		if (content == null) {
			return null;
		}
		try {
			Path file = this.files.get(property);
			return ((file != null && Files.exists(file)) ? file : write(property, content)).toString();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private Path write(String property, byte[] content) throws IOException {
		Path file = Files.createTempFile("lock-zookeeper-", ".p12");
		this.files.put(property, file);
		return Files.write(file, content);
	}

	@Override
	public synchronized void close() throws IOException {
		this.contents.clear();
		for (Path file : this.files.values()) {
			Files.deleteIfExists(file);
		}
	}

}
