package org.lockspring.autoconfigure;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

import javax.sql.DataSource;

import org.lockspring.annotation.LockDefinitionValidator;
import org.lockspring.assumption.LockMistakes;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Declarations;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;

/** Configures the checks for configuration that silently removes the protection. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(Intentions.class)
class LockMistakeConfiguration implements AopInfrastructureBean {

	@Bean
	Declarations distributedLockDeclarations(Environment environment, Intentions intentions) {
		return new DeclaredRisks(Binder.get(environment), intentions.unprotected(), intentions.keysInBothModes(),
				intentions.properties());
	}

	@Bean
	SmartInitializingSingleton distributedLockPropertyCheck(ConfigurableEnvironment environment,
			ConfigurableListableBeanFactory beanFactory, LockProperties properties, LockSettings settings,
			LockMistakes mistakes) {
		return () -> {
			List<KnownProperty> known = KnownProperty.all();
			new PropertyNameCheck(known, environment, beanFactory).check(Reporter.of(mistakes));
			PropertyValueCheck values = new PropertyValueCheck(Binder.get(environment), mistakes);
			values.checkDurations(known);
			// A developer's machine lacks the variables of a deployment, and has no store
			if (properties.enabled()) {
				values.checkTexts(known);
				values.checkApplicationName(settings.namespace());
			}
		};
	}

	@Bean
	SmartInitializingSingleton distributedLockPrivateMemberCheck(ListableBeanFactory beanFactory) {
		return () -> PrivateMember.missing()
			.forEach((each) -> Reporter.of(beanFactory)
				.report(new Report(Risk.UNSUPPORTED_VERSION, true, each.type(),
						"this version has no accessible '%s', so %s".formatted(each.member(), each.consequence()),
						"Use an earlier version of that library, or upgrade the lock library")
					.named(each.member())));
	}

	@Bean
	ModeConflictCheck distributedLockModeConflictCheck(LockBackends backends,
			ObjectProvider<LockDefinitionValidator> definitions, LockMistakes mistakes) {
		return new ModeConflictCheck(backends, definitions, Reporter.of(mistakes));
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(JdbcTemplate.class)
	@Import(LockTablesConfiguration.class)
	static class Jdbc implements AopInfrastructureBean {

		@Bean
		UnusedRedisCheck distributedLockUnusedRedisCheck(ConfigurableListableBeanFactory beanFactory,
				LockProperties properties) {
			return new UnusedRedisCheck(beanFactory, properties);
		}

		@Bean
		BackendMoveCheck distributedLockBackendMoveCheck(ListableBeanFactory beanFactory, LockProperties properties,
				LockSettings settings, LockTables tables, ObjectProvider<DataSource> dataSource,
				@LockDataSource ObjectProvider<DataSource> lockDataSource) {
			return new BackendMoveCheck(beanFactory, properties, settings.namespace(), tables,
					() -> Optional.ofNullable(lockDataSource.getIfUnique())
						.or(() -> Optional.ofNullable(dataSource.getIfUnique())),
					Reporter.of(beanFactory), new AtomicReference<>());
		}

	}

}
