package org.lockspring.bank;

import java.util.List;
import java.util.Map;

import org.lockspring.bank.Call.Tenant;
import org.lockspring.testing.SqlServers;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The libraries and the database server on which one bank runs. */
interface Stack extends AutoCloseable {

	/** Return {@code postgresql} or {@code mysql}. */
	String platform();

	default List<Tenant> tenants() {
		return List.of(Tenant.values());
	}

	/** Create a tenant's database, with the library's tables. */
	default DriverManagerDataSource createDatabase() {
		return SqlServers.freshDatabase(platform(), "lock", "fence", "run");
	}

	/** Define an instance, with a {@link Ledger} and pools that report their timeouts. */
	SpringApplicationBuilder application(Map<Tenant, DriverManagerDataSource> databases, Outcomes outcomes);

	/** Route the calling thread to a tenant; {@code null} for none. */
	Scope choose(Tenant tenant);

	/**
	 * Return whether each tenant's leases are in its own database, so that callers have
	 * to choose the tenant before the lock.
	 */
	default boolean hasLeasesPerTenant() {
		return false;
	}

	@Override
	default void close() {
	}

	interface Scope extends AutoCloseable {

		@Override
		void close();

	}

}
