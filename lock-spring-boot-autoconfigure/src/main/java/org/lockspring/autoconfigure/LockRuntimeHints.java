package org.lockspring.autoconfigure;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.RetryableLockFailures;
import org.lockspring.autoconfigure.internal.check.HttpClientCheck;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.internal.PrivateMember;
import org.lockspring.jdbc.internal.DriverSessions;
import org.lockspring.jdbc.internal.Routing;
import org.lockspring.jdbc.internal.fence.Pgpool;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.util.ClassUtils;

/**
 * Registers what the library needs in a native image and Spring cannot see: the scripts
 * that create tables, and classes that the library looks for by their names.
 */
class LockRuntimeHints implements RuntimeHintsRegistrar {

	@Override
	public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
		hints.resources()
			.registerPattern("org/lockspring/jdbc/*.sql")
			.registerPattern("org/lockspring/jdbc/changelog.xml");
		ReflectionHints reflection = hints.reflection();
		for (String optional : List.of("com.zaxxer.hikari.HikariDataSource", "com.zaxxer.hikari.util.Credentials",
				"io.micrometer.context.ContextSnapshotFactory",
				"net.javacrumbs.shedlock.spring.ExtendedLockConfigurationExtractor", "kotlin.reflect.full.KClasses",
				"kotlinx.coroutines.reactor.MonoKt", LockProblemDetailsAutoConfiguration.REACTIVE_ADVICE,
				HttpClientCheck.REQUEST_FACTORIES, HttpClientCheck.WEB_CLIENTS)) {
			reflection.registerTypeIfPresent(classLoader, optional);
		}
		for (String wrapped : List.of("org.springframework.jdbc.datasource.ConnectionProxy", "java.sql.Connection",
				"java.sql.Statement", "java.sql.PreparedStatement", "java.sql.CallableStatement", "java.sql.ResultSet",
				"java.sql.DatabaseMetaData", "org.springframework.data.redis.connection.RedisConnection")) {
			if (ClassUtils.isPresent(wrapped, classLoader)) {
				hints.proxies().registerJdkProxy(TypeReference.of(wrapped));
			}
		}
		PrivateMember.registerHints(reflection, classLoader);
		for (String acknowledger : List.of("org.springframework.kafka.support.Acknowledgment",
				"com.rabbitmq.client.Channel", "org.springframework.amqp.rabbit.connection.ChannelProxy",
				"jakarta.jms.Message", "jakarta.jms.TextMessage", "jakarta.jms.BytesMessage", "jakarta.jms.MapMessage",
				"jakarta.jms.ObjectMessage", "jakarta.jms.StreamMessage", "jakarta.jms.Session",
				"jakarta.jms.QueueSession", "jakarta.jms.TopicSession")) {
			if (ClassUtils.isPresent(acknowledger, classLoader)) {
				hints.proxies().registerJdkProxy(TypeReference.of(acknowledger));
				reflection.registerType(TypeReference.of(acknowledger), MemberCategory.INVOKE_PUBLIC_METHODS);
			}
		}
		String producer = "org.apache.kafka.clients.producer.Producer";
		if (ClassUtils.isPresent(producer, classLoader)) {
			hints.proxies()
				.registerJdkProxy(
						AopProxyUtils.completeJdkProxyInterfaces(ClassUtils.resolveClassName(producer, classLoader)));
			reflection.registerType(TypeReference.of(producer), MemberCategory.INVOKE_PUBLIC_METHODS);
		}
		reflection.registerType(RetryableLockFailures.class, MemberCategory.INVOKE_DECLARED_CONSTRUCTORS,
				MemberCategory.INVOKE_PUBLIC_METHODS);
		reflection.registerTypeIfPresent(classLoader, "org.lockspring.LockRetryPredicate",
				MemberCategory.INVOKE_DECLARED_CONSTRUCTORS);
		reflection.registerTypeIfPresent(classLoader,
				"org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler",
				MemberCategory.INVOKE_PUBLIC_METHODS);
		reflection.registerTypeIfPresent(classLoader,
				"org.lockspring.annotation.internal.call.PostAuthorization$Samples",
				MemberCategory.INVOKE_PUBLIC_METHODS);
		reflection.registerType(TransactionLocks.Section.class, MemberCategory.INVOKE_PUBLIC_METHODS);
		reflection.registerTypeIfPresent(classLoader, Routing.DYNAMIC_ROUTER,
				(type) -> type.withMethod("getConnection", List.of(), ExecutableMode.INVOKE));
		reflection.registerTypeIfPresent(classLoader, Routing.DYNAMIC_TARGET,
				(type) -> type.withMethod("getRealDataSource", List.of(), ExecutableMode.INVOKE));
		DriverSessions.DRIVERS.forEach((driver, getters) -> reflection.registerTypeIfPresent(classLoader, driver,
				(type) -> getters.forEach((getter) -> type.withMethod(getter, List.of(), ExecutableMode.INVOKE))));
		reflection.registerTypeIfPresent(classLoader, Pgpool.STATEMENT, (type) -> type.withMethod(Pgpool.EXECUTE,
				TypeReference.listOf(String.class, int.class), ExecutableMode.INVOKE));
	}

}
