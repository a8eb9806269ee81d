package org.lockspring.boot3.internal;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.lockspring.web.ReactiveFencedConnector;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.web.reactive.function.client.WebClientSsl;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.reactive.function.client.WebClient;

/**
 * Adds tokens to the connectors that Spring Boot 3.4 creates, if they follow no redirects
 * with them. Other connectors stay as they are, and are reported at startup.
 */
record Boot34ConnectorFencing(ConfigurableListableBeanFactory beans,
		Supplier<List<String>> hosts) implements BeanPostProcessor, AopInfrastructureBean {

	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		if (!(bean instanceof ClientHttpConnector || bean instanceof WebClientSsl) || !isOfSpringBoot(name)
				|| this.hosts.get().isEmpty()) {
			return bean;
		}
		return (bean instanceof WebClientSsl ssl) ? new FencedSsl(ssl, this) : fence((ClientHttpConnector) bean);
	}

	private boolean isOfSpringBoot(String name) {
		return this.beans.containsBeanDefinition(name)
				&& String.valueOf(this.beans.getBeanDefinition(name).getFactoryBeanName())
					.startsWith(WebClientSsl.class.getPackageName());
	}

	/** The JDK's client follows no redirects, and Reactor's has a mapper of ours. */
	private ClientHttpConnector fence(ClientHttpConnector connector) {
		return (connector instanceof JdkClientHttpConnector || connector instanceof ReactorClientHttpConnector)
				? new ReactiveFencedConnector(connector, () -> connector, this.hosts.get()) : connector;
	}

	/** An SSL bundle replaces the connector, which only the builder gets to see. */
	private record FencedSsl(WebClientSsl ssl,
			Boot34ConnectorFencing fencing) implements WebClientSsl, AopInfrastructureBean {

		@Override
		public Consumer<WebClient.Builder> fromBundle(String bundleName) {
			return fence(this.ssl.fromBundle(bundleName));
		}

		@Override
		public Consumer<WebClient.Builder> fromBundle(SslBundle bundle) {
			return fence(this.ssl.fromBundle(bundle));
		}

		private Consumer<WebClient.Builder> fence(Consumer<WebClient.Builder> configurer) {
			return (builder) -> configurer
				.accept(ProxyFactory.getProxy(WebClient.Builder.class, (MethodInterceptor) (call) -> {
					Object[] arguments = call.getArguments();
					return (arguments.length == 1 && arguments[0] instanceof ClientHttpConnector connector)
							? builder.clientConnector(this.fencing.fence(connector))
							: call.getMethod().invoke(builder, arguments);
				}));
		}

	}

	static class Hints implements RuntimeHintsRegistrar {

		@Override
		public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
			hints.proxies().registerJdkProxy(AopProxyUtils.completeJdkProxyInterfaces(WebClient.Builder.class));
		}

	}

}
