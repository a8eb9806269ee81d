package org.lockspring.faults.control;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.mongodb.MongoLockBackend;

import org.springframework.aop.support.AopUtils;
import org.springframework.context.annotation.Lazy;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.stereotype.Component;

/** Our named locks in MongoDB, but a write counts as soon as the primary alone has it. */
@Lazy
@Component("control-unreplicated")
class UnreplicatedLocking extends TemplateLocking {

	private final NamedLocks locks;

	UnreplicatedLocking(LockTemplate template, MongoClient client) {
		super(template);
		MongoLockBackend backend = new MongoLockBackend(new SimpleMongoClientDatabaseFactory(client, "test") {

			@Override
			public MongoDatabase getMongoDatabase() {
				return careless(super.getMongoDatabase());
			}

		}, Duration.ofDays(1), Duration.ofSeconds(3));
		this.locks = new NamedLocks(new LockBackends(backend, null), new LockSettings("faults"), List.of());
	}

	@Override
	public NamedLocks named(NamedLocks configured) {
		return this.locks;
	}

	private static MongoDatabase careless(MongoDatabase database) {
		return (MongoDatabase) Proxy.newProxyInstance(MongoDatabase.class.getClassLoader(),
				new Class<?>[] { MongoDatabase.class }, (proxy, method, arguments) -> {
					Object result = method.getName().equals("withWriteConcern")
							? database.withWriteConcern(WriteConcern.W1)
							: AopUtils.invokeJoinpointUsingReflection(database, method, arguments);
					return (result instanceof MongoDatabase changed) ? careless(changed) : result;
				});
	}

}
