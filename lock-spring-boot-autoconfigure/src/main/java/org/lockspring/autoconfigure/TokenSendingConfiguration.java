package org.lockspring.autoconfigure;

import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.boot.BootSpecific;
import org.lockspring.autoconfigure.internal.check.HttpClientCheck;
import org.lockspring.autoconfigure.internal.condition.OnListCondition;
import org.lockspring.internal.report.Reporter;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.client.RestClient;

/** Makes the HTTP clients that Spring Boot configures send fencing tokens. */
@Configuration(proxyBeanMethods = false)

@Import(BootSpecific.HttpClients.class)
class TokenSendingConfiguration implements AopInfrastructureBean {

	@Bean
	HttpClientCheck distributedLockHttpClientCheck(ListableBeanFactory beanFactory, LockProperties properties,
			Reporter reporter) {
		return new HttpClientCheck(beanFactory, properties.fencing().http().hosts(), reporter);
	}

	/**
	 * A WebFlux application with virtual threads may get a {@code RestClient} whose
	 * builder of request factories is no bean.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ RestClient.class, ClientHttpRequestFactoryBuilder.class })
	@ConditionalOnBean(RestClient.Builder.class)
	@ConditionalOnMissingBean(ClientHttpRequestFactoryBuilder.class)
	static class MissingBuilder implements AopInfrastructureBean {

		// Last, so that other ahead-of-time builds do not depend on the hosts
		@Bean
		@Conditional(OnHosts.class)
		ClientHttpRequestFactoryBuilder<?> distributedLockRequestFactoryBuilder() {
			return ClientHttpRequestFactoryBuilder.detect();
		}

	}

	static class OnHosts extends OnListCondition {

		OnHosts() {
			super(HttpClientCheck.HOSTS);
		}

	}

}
