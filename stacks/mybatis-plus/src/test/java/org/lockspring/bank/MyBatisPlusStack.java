package org.lockspring.bank;

import java.util.Map;
import java.util.Objects;

import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;
import org.lockspring.bank.Call.Tenant;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Redisson, MyBatis-Plus, Druid and dynamic-datasource, as their starters configure them.
 * There is no {@code @LockDataSource}.
 */
final class MyBatisPlusStack implements Stack {

	private static final String DYNAMIC = "spring.datasource.dynamic.";

	private final String backend;

	MyBatisPlusStack(String backend) {
		this.backend = backend;
	}

	@Override
	public String platform() {
		return "mysql";
	}

	@Override
	public boolean hasLeasesPerTenant() {
		return this.backend.equals("jdbc");
	}

	@Override
	public Scope choose(Tenant tenant) {
		DynamicDataSourceContextHolder.push(Objects.toString(tenant, ""));
		return DynamicDataSourceContextHolder::poll;
	}

	@Override
	public SpringApplicationBuilder application(Map<Tenant, DriverManagerDataSource> databases, Outcomes outcomes) {
		SpringApplicationBuilder application = new SpringApplicationBuilder(Application.class).properties(
				"lock.on-mistake=fail", DYNAMIC + "primary=" + Tenant.SOUTH, DYNAMIC + "strict=true",
				DYNAMIC + "druid.filters=stat,wall", DYNAMIC + "druid.max-active=" + Branch.CONNECTIONS,
				DYNAMIC + "druid.max-wait=30000");
		databases.forEach((tenant, database) -> {
			String prefix = DYNAMIC + "datasource." + tenant;
			application.properties(prefix + ".url=" + database.getUrl(),
					prefix + ".username=" + database.getUsername());
		});
		return application;
	}

	@EnableAutoConfiguration
	@Import(MapperLedger.class)
	static class Application {

	}

}
