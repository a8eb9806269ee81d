package org.lockspring.boot3.internal;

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
import org.springframework.boot.http.client.ClientHttpRequestFactorySettings;
import org.springframework.boot.http.client.ClientHttpRequestFactorySettings.Redirects;
import org.springframework.boot.http.client.HttpRedirects;
import org.springframework.boot.http.client.reactive.ClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.ClientHttpConnectorSettings;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.reactive.ClientHttpConnector;

/** Adds tokens to the requests of the HTTP clients. */
@Configuration(proxyBeanMethods = false)
@Import(Boot34WebClientConfiguration.class)
class HttpClientConfiguration implements AopInfrastructureBean {

	/** {@code RestClient}, {@code RestTemplate} and their HTTP interfaces. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ ClientHttpRequestFactoryBuilder.class, ClientHttpRequestFactory.class })
	static class Blocking implements AopInfrastructureBean {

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

		private static ClientHttpRequestFactorySettings withoutRedirects(
				@Nullable ClientHttpRequestFactorySettings settings) {
			return ((settings != null) ? settings : ClientHttpRequestFactorySettings.defaults())
				.withRedirects(Redirects.DONT_FOLLOW);
		}

	}

	/** {@code WebClient} and its HTTP interfaces, since Spring Boot 3.5. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ ClientHttpConnectorBuilder.class, ClientHttpConnector.class, Mono.class })
	static class Reactive implements AopInfrastructureBean {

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
				return (others instanceof ReactiveFencedConnector) ? others
						: new ReactiveFencedConnector(others, () -> builder.build(withoutRedirects(settings)), hosts);
			};
		}

		private static ClientHttpConnectorSettings withoutRedirects(@Nullable ClientHttpConnectorSettings settings) {
			return ((settings != null) ? settings : ClientHttpConnectorSettings.defaults())
				.withRedirects(HttpRedirects.DONT_FOLLOW);
		}

	}

}
