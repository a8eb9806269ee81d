package org.lockspring.etcd;

import java.util.List;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.UsesServer;

/** The client spreads its requests over three servers, of which two follow. */
@Tag("slow")
@UsesServer("etcd")
class EtcdClusterContractTests extends EtcdContract {

	private static List<EtcdServer> servers;

	@BeforeAll
	static void start() {
		servers = EtcdServer.startCluster(3);
		connect(servers.stream().map(EtcdServer::endpoint).toArray(String[]::new));
	}

	/** Each costs the agreement of three servers. */
	@AfterAll
	static void close() {
		disconnect();
		servers.forEach(EtcdServer::close);
	}

}
