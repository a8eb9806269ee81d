package org.lockspring.autoconfigure;

import java.util.List;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.autoconfigure.internal.condition.ConditionalOnSwitch;
import org.lockspring.jdbc.internal.FencedBean;
import org.lockspring.web.internal.BusyResponseResolver;
import org.lockspring.web.internal.LockExceptionResolver;
import org.lockspring.web.internal.ReactiveBusyResponses;
import org.lockspring.web.internal.ReactiveLockExceptionHandler;
import org.lockspring.web.internal.RequestCommitsInterceptor;
import org.lockspring.web.internal.ResponseRules;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.util.ClassUtils;
import org.springframework.web.server.WebExceptionHandler;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.handler.MappedInterceptor;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;

/**
 * {@link org.springframework.boot.autoconfigure.EnableAutoConfiguration
 * Auto-configuration} for the responses to requests that a lock has refused. They are
 * problem details if the application has a {@code ResponseEntityExceptionHandler}: its
 * own, or the one that Spring Boot's {@code problemdetails.enabled} properties add. A
 * busy lock with a message for the end user needs neither.
 *
 * @since 0.1.0
 */
@AutoConfiguration(beforeName = { "org.springframework.boot.webflux.autoconfigure.error.ErrorWebFluxAutoConfiguration",
		"org.springframework.boot.autoconfigure.web.reactive.error.ErrorWebFluxAutoConfiguration" })
@ConditionalOnSwitch(name = "lock.problem-details.enabled", matchIfMissing = true)
public final class LockProblemDetailsAutoConfiguration implements AopInfrastructureBean {

	static final String REACTIVE_ADVICE = "org.springframework.web.reactive.result.method.annotation.ResponseEntityExceptionHandler";

	/** The clients of databases whose commits the library cannot follow for a request. */
	private static final List<String> UNSEEN_DATABASES = List.of("io.r2dbc.spi.ConnectionFactory",
			"org.springframework.data.mongodb.MongoDatabaseFactory",
			"org.springframework.data.mongodb.ReactiveMongoDatabaseFactory");

	/**
	 * The advice cannot be a condition. We have to precede Spring Boot's error handler
	 * for WebFlux, which is registered before its advice.
	 */
	private static ResponseRules rules(ConfigurableListableBeanFactory beans, Class<?> advice) {
		return new ResponseRules(names(beans, advice).findAny().isPresent(),
				() -> databases(beans).findAny().isPresent(),
				() -> databases(beans).anyMatch((name) -> !(beans.getSingleton(name) instanceof FencedBean)));
	}

	private static Stream<String> databases(ConfigurableListableBeanFactory beans) {
		ClassLoader loader = beans.getBeanClassLoader();
		return Stream.concat(names(beans, DataSource.class),
				UNSEEN_DATABASES.stream()
					.filter((type) -> ClassUtils.isPresent(type, loader))
					.flatMap((type) -> names(beans, ClassUtils.resolveClassName(type, loader))));
	}

	private static Stream<String> names(ConfigurableListableBeanFactory beans, Class<?> type) {
		return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false));
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(ResponseEntityExceptionHandler.class)
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
	static class Mvc implements AopInfrastructureBean {

		@Bean
		@ConditionalOnMissingBean
		LockExceptionResolver distributedLockExceptionResolver(ConfigurableListableBeanFactory beanFactory,
				ObjectProvider<HandlerExceptionResolver> resolvers) {
			return new LockExceptionResolver(resolvers::orderedStream,
					rules(beanFactory, ResponseEntityExceptionHandler.class));
		}

		/** Every handler mapping finds this bean, even if it ignores configurers. */
		@Bean
		MappedInterceptor distributedLockRequestCommitsInterceptor() {
			return new MappedInterceptor(null, new RequestCommitsInterceptor());
		}

		@Bean
		BusyResponseResolver distributedLockBusyResponseResolver(ObjectProvider<HandlerExceptionResolver> resolvers) {
			return new BusyResponseResolver(resolvers::orderedStream);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ Mono.class, WebExceptionHandler.class })
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
	static class WebFluxHandlers implements AopInfrastructureBean {

		@Bean
		ReactiveBusyResponses distributedLockReactiveBusyResponses() {
			return new ReactiveBusyResponses();
		}

	}

	/** An error handler of the application answers every exception, in any order. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(value = { Mono.class, WebExceptionHandler.class }, name = REACTIVE_ADVICE)
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
	@ConditionalOnMissingBean(type = { "org.springframework.boot.webflux.error.ErrorWebExceptionHandler",
			"org.springframework.boot.web.reactive.error.ErrorWebExceptionHandler" })
	static class WebFlux implements AopInfrastructureBean {

		@Bean
		@ConditionalOnMissingBean
		ReactiveLockExceptionHandler distributedLockReactiveExceptionHandler(
				ConfigurableListableBeanFactory beanFactory, ObjectProvider<ServerCodecConfigurer> codecs) {
			Class<?> advice = ClassUtils.resolveClassName(REACTIVE_ADVICE, beanFactory.getBeanClassLoader());
			ServerCodecConfigurer server = codecs.getIfUnique();
			return new ReactiveLockExceptionHandler((server != null) ? server.getWriters() : List.of(),
					rules(beanFactory, advice));
		}

	}

}
