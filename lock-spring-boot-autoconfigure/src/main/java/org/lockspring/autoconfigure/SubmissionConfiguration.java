package org.lockspring.autoconfigure;

import jakarta.servlet.Filter;
import org.lockspring.autoconfigure.internal.LockDuplicatesProperties;
import org.lockspring.web.internal.submission.ReactiveSubmissions;
import org.lockspring.web.internal.submission.ServletBodyFilter;
import org.lockspring.web.internal.submission.SubmissionRules;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.web.method.HandlerMethod;

/** Lets {@code @RejectDuplicates} see what a client has sent. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HandlerMethod.class)
@EnableConfigurationProperties(LockDuplicatesProperties.class)
class SubmissionConfiguration implements AopInfrastructureBean {

	@Bean
	SubmissionRules distributedLockSubmissionRules(LockDuplicatesProperties properties) {
		return properties.rules();
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ HandlerMethod.class, Filter.class })
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
	static class Mvc implements AopInfrastructureBean {

		@Bean
		ServletBodyFilter distributedLockBodyFilter(SubmissionRules rules) {
			return new ServletBodyFilter(rules);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ HandlerMethod.class, Mono.class })
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
	static class WebFlux implements AopInfrastructureBean {

		@Bean
		HttpHandlerDecoratorFactory distributedLockBodyDecorator(SubmissionRules rules) {
			return ReactiveSubmissions.digesting(rules);
		}

	}

}
