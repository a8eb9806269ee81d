package org.lockspring.autoconfigure.internal.boot4;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.boot.BuilderFencing;
import org.lockspring.web.FencedRequestFactory;
import org.lockspring.web.ReactiveFencedConnector;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.HttpClientSettings;
import org.springframework.boot.http.client.HttpRedirects;
import org.springframework.boot.http.client.autoconfigure.ClientHttpRequestFactoryBuilderCustomizer;
import org.springframework.boot.http.client.autoconfigure.reactive.ClientHttpConnectorBuilderCustomizer;
import org.springframework.boot.http.client.reactive.ClientHttpConnectorBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.reactive.ClientHttpConnector;

/** Adds tokens to the requests of the HTTP clients. */
@Configuration(proxyBeanMethods = false)
class HttpClientConfiguration implements AopInfrastructureBean {

	/** {@code RestClient}, {@code RestTemplate} and their HTTP interfaces. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ ClientHttpRequestFactoryBuilder.class, ClientHttpRequestFactory.class })
	static class Blocking implements AopInfrastructureBean {

		@Bean
		@Order(Ordered.LOWEST_PRECEDENCE)
		ClientHttpRequestFactoryBuilderCustomizer<ClientHttpRequestFactoryBuilder<ClientHttpRequestFactory>> distributedLockRequestFactoryCustomizer(
				LockProperties properties) {
			List<String> hosts = properties.fencing().http().hosts();
			return (builder) -> hosts.isEmpty() ? builder : fence(builder, hosts);
		}

		@Bean
		static BuilderFencing<ClientHttpRequestFactoryBuilder<?>> distributedLockRequestFactoryFencing(
				ConfigurableListableBeanFactory beans, ObjectProvider<LockProperties> properties) {
			return new BuilderFencing<>(beans, ClientHttpRequestFactoryBuilder.class,
					() -> properties.getObject().fencing().http().hosts(), Blocking::fence);
		}

		private static ClientHttpRequestFactoryBuilder<ClientHttpRequestFactory> fence(
				ClientHttpRequestFactoryBuilder<?> builder, List<String> hosts) {
			return (settings) -> {
				ClientHttpRequestFactory others = builder.build(settings);
				return (others instanceof FencedRequestFactory) ? others
						: new FencedRequestFactory(others, () -> builder.build(withoutRedirects(settings)), hosts);
			};
		}

		private static HttpClientSettings withoutRedirects(@Nullable HttpClientSettings settings) {
			return ((settings != null) ? settings : HttpClientSettings.defaults())
				.withRedirects(HttpRedirects.DONT_FOLLOW);
		}

	}

	/** {@code WebClient} and its HTTP interfaces. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ ClientHttpConnectorBuilder.class, ClientHttpConnector.class, Mono.class })
	static class Reactive implements AopInfrastructureBean {

		@Bean
		@Order(Ordered.LOWEST_PRECEDENCE)
		ClientHttpConnectorBuilderCustomizer<ClientHttpConnectorBuilder<ClientHttpConnector>> distributedLockConnectorCustomizer(
				LockProperties properties) {
			List<String> hosts = properties.fencing().http().hosts();
			return (builder) -> hosts.isEmpty() ? builder : fence(builder, hosts);
		}

		@Bean
		static BuilderFencing<ClientHttpConnectorBuilder<?>> distributedLockConnectorFencing(
				ConfigurableListableBeanFactory beans, ObjectProvider<LockProperties> properties) {
			return new BuilderFencing<>(beans, ClientHttpConnectorBuilder.class,
					() -> properties.getObject().fencing().http().hosts(), Reactive::fence);
		}

		private static ClientHttpConnectorBuilder<ClientHttpConnector> fence(ClientHttpConnectorBuilder<?> builder,
				List<String> hosts) {
			return (settings) -> {
				ClientHttpConnector others = builder.build(settings);
				return (others instanceof ReactiveFencedConnector) ? others : new ReactiveFencedConnector(others,
						() -> builder.build(Blocking.withoutRedirects(settings)), hosts);
			};
		}

	}

}
