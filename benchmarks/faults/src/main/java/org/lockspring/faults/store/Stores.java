package org.lockspring.faults.store;

import org.lockspring.faults.matrix.Backend;
import org.lockspring.faults.resource.Resources;

/**
 * Starts stores.
 */
public final class Stores {

	private Stores() {
	}

	/**
	 * Start a store.
	 * @param backend which
	 * @param resources the database of the resources
	 * @return servers that answer
	 */
	public static Store start(Backend backend, Resources resources) {
		return switch (backend) {
			case REDIS, REDIS_MYSQL, TAKEOVER_POSTGRESQL, TAKEOVER_MYSQL, TAKEOVER_MARIADB, TAKEOVER_OFF ->
				new RedisStore(resources);
			case REDLOCK -> new RedlockStore();
			case ETCD -> new EtcdStore();
			case ZOOKEEPER -> new ZooKeeperStore();
			case MONGODB -> new MongoStore();
			case JDBC, TAKEOVER_JDBC -> new JdbcStore(resources);
			case TRANSACTION, TRANSACTION_MARIADB, TRANSACTION_MYSQL, TRANSACTION_H2 -> new TransactionStore(resources);
		};
	}

}
