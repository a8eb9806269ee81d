package org.lockspring.autoconfigure;

import java.util.Set;

import io.micrometer.core.instrument.MeterRegistry;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.actuate.internal.RunMeters;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.autoconfigure.internal.boot.BootSpecific;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.once.LockRuns;
import org.lockspring.sql.internal.BlockedLocks;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/**
 * {@link org.springframework.boot.autoconfigure.EnableAutoConfiguration
 * Auto-configuration} for the health indicator {@code lock}, the endpoint {@code locks}
 * and the counter {@code lock.runs}.
 *
 * @since 0.1.0
 */
@AutoConfiguration(after = LockAutoConfiguration.class)
@Import(BootSpecific.Health.class)
public final class LockActuatorAutoConfiguration implements AopInfrastructureBean {

	@Bean
	@Lazy
	BlockedLocks distributedLockBlockedLocks() {
		return new BlockedLocks();
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(MeterRegistry.class)
	static class Meters implements AopInfrastructureBean {

		@Bean
		@Lazy
		RunMeters distributedLockRunMeters(ObjectProvider<MeterRegistry> registry) {
			return new RunMeters(registry);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ ConditionalOnAvailableEndpoint.class, Show.class })
	@ConditionalOnBean({ LockTemplate.class, LockAssumptions.class })
	@ConditionalOnAvailableEndpoint(LocksEndpoint.class)
	@EnableConfigurationProperties(EndpointProperties.class)
	static class Endpoint implements AopInfrastructureBean {

		@Bean
		@ConditionalOnMissingBean
		LocksEndpoint distributedLockEndpoint(LockTemplate template, LockBackends backends, LockSettings settings,
				LockAssumptions assumptions, ObjectProvider<LockRuns> runs, ObjectProvider<RunStore> store,
				BlockedLocks blocked, EndpointProperties properties) {
			LockRuns all = runs.getIfAvailable();
			RunStore table = store.getIfUnique();
			// An application without run-once jobs has no table for them
			return new LocksEndpoint(template, new HeldLocks(backends, settings), assumptions,
					() -> (table == null || table.exists()) ? all : null, blocked, settings.namespace(),
					properties.showKeys(), properties.roles());
		}

	}

	/**
	 * Properties of the endpoint.
	 *
	 * @param showKeys When to show the keys of locks.
	 * @param roles Roles that may see the keys if 'show-keys' is 'when-authorized'.
	 * Defaults to all authenticated users.
	 */
	@ConfigurationProperties("management.endpoint.locks")
	record EndpointProperties(@DefaultValue("never") Show showKeys,
			@DefaultValue Set<String> roles) implements AopInfrastructureBean {

	}

}
