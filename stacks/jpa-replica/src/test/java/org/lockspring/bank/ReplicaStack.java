package org.lockspring.bank;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.lockspring.bank.Call.Tenant;
import org.lockspring.testing.CurrentPostgresServer;
import org.lockspring.testing.SqlServers;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.function.SingletonSupplier;

/** JPA, Spring Security, Jedis, and PostgreSQL with a lagging replica. */
final class ReplicaStack implements Stack {

	private final CurrentPostgresServer primary = new CurrentPostgresServer();

	/** It starts with the first instance, so that it has the accounts. */
	private final SingletonSupplier<CurrentPostgresServer> replica = SingletonSupplier
		.of(() -> this.primary.startReplica(Duration.ofSeconds(1)));

	private final List<HikariDataSource> pools = new ArrayList<>();

	@Override
	public String platform() {
		return "postgresql";
	}

	@Override
	public List<Tenant> tenants() {
		return List.of(Tenant.SOUTH);
	}

	@Override
	public Scope choose(Tenant tenant) {
		return () -> {
		};
	}

	@Override
	public DriverManagerDataSource createDatabase() {
		return SqlServers.withTables(this.primary.database(), platform(), "lock", "fence", "run");
	}

	@Override
	public SpringApplicationBuilder application(Map<Tenant, DriverManagerDataSource> databases, Outcomes outcomes) {
		HikariDataSource writing = Pools.of(databases.get(Tenant.SOUTH), outcomes);
		HikariDataSource reading = Pools.of(replica(), outcomes);
		this.pools.addAll(List.of(writing, reading));
		LazyConnectionDataSourceProxy dataSource = new LazyConnectionDataSourceProxy(writing);
		dataSource.setReadOnlyDataSource(reading);
		// With open-in-view, a request would write on the connection of its first read
		return new SpringApplicationBuilder(Application.class)
			.properties("lock.on-mistake=fail", "spring.jpa.open-in-view=false")
			.initializers((GenericApplicationContext created) -> created.registerBean("dataSource", DataSource.class,
					() -> dataSource));
	}

	DriverManagerDataSource replica() {
		return this.replica.obtain().database();
	}

	@Override
	public void close() {
		this.pools.forEach(HikariDataSource::close);
		this.replica.obtain().close();
		this.primary.close();
	}

	@EnableAutoConfiguration
	@Import(ReplicaLedger.class)
	static class Application {

		@Bean
		SecurityFilterChain security(HttpSecurity http) {
			return http.authorizeHttpRequests((requests) -> requests.anyRequest().hasRole("TELLER"))
				.httpBasic(Customizer.withDefaults())
				.csrf((csrf) -> csrf.disable())
				.build();
		}

		/** A hash would take more time than the rest of a request. */
		@Bean
		UserDetailsService users() {
			return (name) -> User.withUsername(name).password("{noop}" + Branch.PASSWORD).roles("TELLER").build();
		}

	}

	/** Reads as a repository of Spring Data does. */
	static class ReplicaLedger extends JpaLedger {

		@Override
		@Transactional(readOnly = true)
		public long balance(int account) {
			return super.balance(account);
		}

	}

}
