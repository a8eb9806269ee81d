package org.lockspring.faults.worker;

import java.net.InetAddress;
import java.util.List;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

/** Connects to every member of a replica set through this worker's proxies. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnProperty("faults.replica-set")
class MongoLocks {

	@Bean
	MongoClient lockClient(@Value("${faults.replica-set}") String uri,
			@Value("${faults.proxy-address}") String proxies) {
		return MongoClients.create(MongoClientSettings.builder()
			.applyConnectionString(new ConnectionString(uri))
			.inetAddressResolver((host) -> List.of(InetAddress.getByName(proxies)))
			.build());
	}

	@Bean
	MongoDatabaseFactory lockDatabase(MongoClient client) {
		return new SimpleMongoClientDatabaseFactory(client, "test");
	}

}
