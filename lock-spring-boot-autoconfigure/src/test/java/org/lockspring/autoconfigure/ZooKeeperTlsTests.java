package org.lockspring.autoconfigure;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.server.ZooKeeperServerMain;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A server that accepts only TLS, and only one client certificate. It runs in another
 * JVM, because it takes its settings from system properties that the client reads too.
 */
@Tag("slow")
@UsesServer("zookeeper")
class ZooKeeperTlsTests {

	private static final int PORT = FreePorts.next();

	private static final String BUNDLE = "spring.ssl.bundle.jks.zk.";

	@TempDir
	private static Path directory;

	private static TestJvm server;

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class, LockAutoConfiguration.class))
		.withPropertyValues("lock.zookeeper.connect-string=localhost:" + PORT, "lock.zookeeper.ssl.bundle=zk",
				BUNDLE + "truststore.location=file:" + directory.resolve("server.p12"),
				BUNDLE + "truststore.password=changeit",
				BUNDLE + "keystore.location=file:" + directory.resolve("client.p12"),
				BUNDLE + "keystore.password=changeit");

	@BeforeAll
	static void start() throws Exception {
		createKey("server", "localhost");
		createKey("client", "other.invalid");
		server = startServer(PORT, "server");
	}

	private static TestJvm startServer(int port, String key) throws Exception {
		Path settings = Files.write(directory.resolve(key + ".cfg"), List.of("dataDir=" + directory.resolve(key),
				"secureClientPort=" + port, "secureClientPortAddress=127.0.0.1", "admin.enableServer=false",
				"serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
				"ssl.enabledProtocols=TLSv1.2,TLSv1.3", "ssl.keyStore.location=" + directory.resolve(key + ".p12"),
				"ssl.keyStore.password=changeit", "ssl.trustStore.location=" + trustStore("client"),
				"ssl.trustStore.password=changeit", "ssl.hostnameVerification=false"));
		TestJvm started = TestJvm.start(ZooKeeperServerMain.class, settings.toString());
		// A refusal must not be that of a server that is still starting
		started.await(TestJvm.PATIENCE, () -> listens(port));
		return started;
	}

	private static boolean listens(int port) {
		try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
			return socket.isConnected();
		}
		catch (IOException ex) {
			return false;
		}
	}

	private static void createKey(String name, String host) throws Exception {
		Process keytool = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
				"-genkeypair", "-alias", name, "-keyalg", "EC", "-dname", "CN=" + name, "-ext", "san=dns:" + host,
				"-storetype", "PKCS12", "-storepass", "changeit", "-keystore",
				directory.resolve(name + ".p12").toString())
			.redirectErrorStream(true)
			.redirectOutput(ProcessBuilder.Redirect.DISCARD)
			.start();
		assertThat(keytool.waitFor()).isZero();
	}

	/** Unlike the JDK, ZooKeeper ignores the certificate of a key entry. */
	private static Path trustStore(String name) throws Exception {
		char[] password = "changeit".toCharArray();
		KeyStore trusted = KeyStore.getInstance("PKCS12");
		trusted.load(null, null);
		trusted.setCertificateEntry(name,
				KeyStore.getInstance(directory.resolve(name + ".p12").toFile(), password).getCertificate(name));
		Path file = directory.resolve("trusted.p12");
		try (OutputStream out = Files.newOutputStream(file)) {
			trusted.store(out, password);
		}
		return file;
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@Test
	void aliasAndProtocolsOfTheBundleAreUsed() {
		this.runner.withPropertyValues(BUNDLE + "key.alias=client", BUNDLE + "options.enabled-protocols=TLSv1.2")
			.run(ZooKeeperTlsTests::assertThatItLocks);
		assertRefused(BUNDLE + "options.enabled-protocols=TLSv1.2",
				BUNDLE + "options.ciphers=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
	}

	@Test
	void unknownServerCertificateIsRefused() {
		assertRefused(BUNDLE + "truststore.location=file:" + directory.resolve("client.p12"));
	}

	@Test
	void trustedCertificateOfAnotherHostIsRefused() throws Exception {
		int port = FreePorts.next();
		try (TestJvm other = startServer(port, "client")) {
			assertRefused("lock.zookeeper.connect-string=localhost:" + port,
					BUNDLE + "truststore.location=file:" + directory.resolve("client.p12"));
			assertThat(other.isAlive()).isTrue();
		}
	}

	@Test
	void unknownClientCertificateIsRefused() {
		assertRefused(BUNDLE + "keystore.location=file:" + directory.resolve("server.p12"));
	}

	@Test
	void temporaryFilesAreRestoredForAReconnectAndDeletedAtTheEnd() {
		List<Path> files = new ArrayList<>();
		this.runner.run((context) -> {
			assertThatItLocks(context);
			CuratorFramework client = context.getBean(CuratorFramework.class);
			for (Path file : files(client)) {
				Files.delete(file);
			}
			client.getZookeeperClient().reset();
			assertThatItLocks(context);
			files.addAll(files(client));
		});
		assertThat(files).hasSize(2).allSatisfy((file) -> assertThat(file).doesNotExist());
	}

	private static List<Path> files(CuratorFramework client) throws Exception {
		ZKClientConfig config = client.getZookeeperClient().getZooKeeper().getClientConfig();
		return List.of(Path.of(config.getProperty("zookeeper.ssl.keyStore.location", "")),
				Path.of(config.getProperty("zookeeper.ssl.trustStore.location", "")));
	}

	private void assertRefused(String... properties) {
		this.runner.withPropertyValues(properties)
			.withPropertyValues("lock.zookeeper.timeout=1s")
			.run((context) -> assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> context.getBean(LockTemplate.class)
					.acquire(LockRequest.of("k").withWaitTime(Duration.ofMillis(500))))
				.withMessageContaining("lock.zookeeper"));
	}

	private static void assertThatItLocks(BeanFactory context) {
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withWaitTime(Duration.ofSeconds(20));
		boolean valid = context.getBean(LockTemplate.class).execute(request, LockLease::isValid);
		assertThat(valid).isTrue();
	}

}
