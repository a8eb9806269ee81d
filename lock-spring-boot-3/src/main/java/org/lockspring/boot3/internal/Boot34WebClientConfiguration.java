package org.lockspring.boot3.internal;

import java.util.function.BiPredicate;

import org.lockspring.FencingTokenHeader;
import org.lockspring.autoconfigure.internal.LockProperties;
import reactor.netty.http.client.HttpClient;
import reactor.netty.http.client.HttpClientConfig;
import reactor.netty.http.client.HttpClientRequest;
import reactor.netty.http.client.HttpClientResponse;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.reactive.function.client.WebClient;

/**
 * Adds tokens to the requests of {@code WebClient} on Spring Boot 3.4, which has no
 * builder of connectors.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(WebClient.class)
@ConditionalOnMissingClass("org.springframework.boot.http.client.reactive.ClientHttpConnectorBuilder")
@ImportRuntimeHints(Boot34ConnectorFencing.Hints.class)
class Boot34WebClientConfiguration implements AopInfrastructureBean {

	@Bean
	static Boot34ConnectorFencing distributedLockConnectorFencing(ConfigurableListableBeanFactory beans,
			ObjectProvider<LockProperties> properties) {
		return new Boot34ConnectorFencing(beans, () -> properties.getObject().fencing().http().hosts());
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(HttpClient.class)
	static class ReactorNetty implements AopInfrastructureBean {

		/** A mapper of the application may have turned redirects on. */
		@Bean
		@Order(Ordered.LOWEST_PRECEDENCE)
		@SuppressWarnings("removal") // in Spring Boot 3.5, which does not load this class
		org.springframework.boot.autoconfigure.web.reactive.function.client.ReactorNettyHttpClientMapper distributedLockRedirectMapper(
				LockProperties properties) {
			return (client) -> properties.fencing().http().hosts().isEmpty() ? client : withoutRedirectedTokens(client);
		}

		private static HttpClient withoutRedirectedTokens(HttpClient client) {
			HttpClientConfig settings = client.configuration();
			if (settings.followRedirectPredicate() == null) {
				return client;
			}
			BiPredicate<HttpClientRequest, HttpClientResponse> follows = settings.followRedirectPredicate()
				.and((request, response) -> !request.requestHeaders().contains(FencingTokenHeader.NAME));
			return (settings.redirectRequestBiConsumer() != null)
					? client.followRedirect(follows, settings.redirectRequestBiConsumer())
					: client.followRedirect(follows, settings.redirectRequestConsumer());
		}

	}

}
