package org.lockspring.upgrade;

import java.time.Duration;
import java.util.List;

import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.spring6.circuitbreaker.configure.CircuitBreakerAspect;
import io.github.resilience4j.spring6.circuitbreaker.configure.CircuitBreakerConfigurationProperties;
import io.github.resilience4j.spring6.fallback.FallbackDecorators;
import io.github.resilience4j.spring6.fallback.FallbackExecutor;
import io.github.resilience4j.spring6.spelresolver.SpelResolver;
import io.micrometer.core.aop.TimedAspect;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.springframework.context.annotation.Bean;

/** The aspects of Resilience4j and Micrometer, without their auto-configuration. */
public class RealAspects {

	/** Each breaker has one trial call, and opens after ten failures in a row. */
	@Bean
	CircuitBreakerRegistry breakers() {
		return CircuitBreakerRegistry.of(CircuitBreakerConfig.custom()
			.slidingWindowSize(10)
			.failureRateThreshold(100)
			.permittedNumberOfCallsInHalfOpenState(1)
			.waitDurationInOpenState(Duration.ofDays(1))
			.build());
	}

	@Bean
	CircuitBreakerAspect circuitBreakerAspect(CircuitBreakerRegistry breakers) {
		SpelResolver literal = (method, arguments, text) -> text;
		return new CircuitBreakerAspect(new CircuitBreakerConfigurationProperties(), breakers, List.of(),
				new FallbackExecutor(literal, new FallbackDecorators(List.of())), literal);
	}

	@Bean
	MeterRegistry meters() {
		return new SimpleMeterRegistry();
	}

	@Bean
	TimedAspect timedAspect(MeterRegistry meters) {
		return new TimedAspect(meters);
	}

}
