package org.lockspring.composition;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.AssertTrue;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.annotation.Order;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PostFilter;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.config.annotation.method.configuration.EnableReactiveMethodSecurity;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Authorization precedes the lock, and a call that advice denies leaves no trace. */
@Tag("extended")
@UsesServer("h2")
class DeniedCallTests {

	private static final String KEY = "vault";

	private final ApplicationContextRunner application = Wallets.application("memory", Vault.class, Security.class,
			Doorman.class, Filter.class, MethodValidationPostProcessor.class);

	@BeforeEach
	void logIn() {
		SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "ROLE_USER"));
	}

	@AfterEach
	void logOut() {
		SecurityContextHolder.clearContext();
	}

	static Stream<Named<BiConsumer<Vault, Boolean>>> deniableCalls() {
		return Stream.of(Named.of("security", Vault::authorized), Named.of("aspect", Vault::guarded),
				Named.of("security behind an aspect", Vault::guardedThenAuthorized),
				Named.of("validation", Vault::validated),
				Named.of("future", (vault, allowed) -> vault.validatedFuture(allowed).join()),
				Named.of("publisher", (vault, allowed) -> vault.validatedPublisher(allowed).block()));
	}

	@ParameterizedTest
	@MethodSource("deniableCalls")
	void onlyACallThatHasRunKeepsTheLockForItsMinHold(BiConsumer<Vault, Boolean> call) {
		this.application.run((context) -> {
			Vault vault = context.getBean(Vault.class);
			assertThatThrownBy(() -> call.accept(vault, false)).isInstanceOfAny(AccessDeniedException.class,
					ConstraintViolationException.class);
			assertThat(context.getBean(LockTemplate.class).findHolder(KEY)).isEmpty();
			call.accept(vault, true);
			assertThat(context.getBean(LockTemplate.class).findHolder(KEY)).isPresent();
		});
	}

	@Test
	void deniedReentryDoesNotTakeTheMinHoldOfItsCaller() {
		this.application.run((context) -> {
			Vault vault = context.getBean(Vault.class);
			vault.around(() -> assertThatExceptionOfType(AccessDeniedException.class)
				.isThrownBy(() -> vault.guarded(false)));
			assertThat(context.getBean(LockTemplate.class).findHolder(KEY)).isPresent();
		});
	}

	@Test
	void deniedCallerDoesNotLearnThatTheLockIsBusy() {
		this.application.run((context) -> {
			try (LockLease busy = context.getBean(LockTemplate.class).acquireDetached(LockRequest.of(KEY))) {
				assertThatExceptionOfType(AccessDeniedException.class)
					.isThrownBy(() -> context.getBean(Vault.class).authorized(false));
				assertThat(context.getBean(Vault.class).filtered()).as("a skipped call is not filtered").isNull();
			}
		});
	}

	static Stream<Named<BiConsumer<Vault, Boolean>>> onceCalls() {
		return Stream.of(Named.of("once", Vault::validatedOnce), Named.of("at most once", Vault::validatedAtMostOnce),
				Named.of("aspect that returns", Vault::ignoredOnce));
	}

	@ParameterizedTest
	@MethodSource("onceCalls")
	void deniedCallIsNoRun(BiConsumer<Vault, Boolean> call) {
		this.application.run((context) -> {
			Vault vault = context.getBean(Vault.class);
			var unused = catchThrowable(() -> call.accept(vault, false));
			assertThat(context.getBean(Wallets.class).balance()).isEqualTo(100);
			call.accept(vault, true);
			assertThat(context.getBean(Wallets.class).balance()).isEqualTo(101);
			await()
				.untilAsserted(() -> assertThat(context.getBean(LockRuns.class).list(10)).extracting(LockRun::outcome)
					.containsExactly(LockRun.Outcome.COMMITTED));
		});
	}

	@Test
	void eachSubscriptionIsAuthorizedAndThenLocked() {
		Wallets.application("memory", ReactiveVault.class, ReactiveSecurity.class).run((context) -> {
			Mono<Boolean> call = context.getBean(ReactiveVault.class).isHeld();
			Function<String, Boolean> subscribe = (role) -> call
				.contextWrite(ReactiveSecurityContextHolder
					.withAuthentication(new TestingAuthenticationToken("ann", "", role)))
				.block();
			try (LockLease busy = context.getBean(LockTemplate.class).acquireDetached(LockRequest.of(KEY))) {
				assertThatExceptionOfType(AccessDeniedException.class).isThrownBy(() -> subscribe.apply("ROLE_GUEST"));
			}
			assertThat(List.of(subscribe.apply("ROLE_USER"), subscribe.apply("ROLE_USER"))).containsOnly(true);
		});
	}

	@Validated
	static class Vault {

		@Autowired
		private Wallets wallets;

		@PreAuthorize("#allowed")
		@DistributedLock(key = KEY, minHold = "5m")
		public void authorized(boolean allowed) {
		}

		@PreAuthorize("true")
		@PostFilter("true")
		@DistributedLock(key = KEY, onBusy = OnBusy.SKIP)
		public List<String> filtered() {
			return new ArrayList<>();
		}

		@DistributedLock(key = KEY, minHold = "5m")
		public void guarded(boolean allowed) {
		}

		@PreAuthorize("#allowed")
		@DistributedLock(key = KEY, minHold = "5m")
		public void guardedThenAuthorized(boolean allowed) {
		}

		@DistributedLock(key = KEY, minHold = "5m")
		public void around(Runnable work) {
			work.run();
		}

		@Transactional
		@DistributedLock(key = KEY, minHold = "5m")
		public void validated(@AssertTrue boolean allowed) {
		}

		@DistributedLock(key = KEY, minHold = "5m")
		public CompletableFuture<Boolean> validatedFuture(@AssertTrue boolean allowed) {
			return CompletableFuture.completedFuture(true);
		}

		@DistributedLock(key = KEY, minHold = "5m")
		public Mono<Boolean> validatedPublisher(@AssertTrue boolean allowed) {
			return Mono.just(true);
		}

		@Transactional
		@DistributedLock(key = "once", mode = LockMode.CORRECTNESS, once = "forever")
		public void validatedOnce(@AssertTrue boolean allowed) {
			this.wallets.add(1);
		}

		@Transactional
		@DistributedLock(key = "mail", mode = LockMode.CORRECTNESS, once = "forever", repeatFailed = false)
		public void validatedAtMostOnce(@AssertTrue boolean allowed) {
			this.wallets.add(1);
		}

		@Transactional
		@DistributedLock(key = "ignored", mode = LockMode.CORRECTNESS, once = "forever")
		public void ignoredOnce(boolean allowed) {
			this.wallets.add(1);
		}

	}

	static class ReactiveVault {

		@PreAuthorize("hasRole('USER')")
		@DistributedLock(key = KEY, waitTime = "1s")
		public Mono<Boolean> isHeld() {
			return Mono.just(CurrentLock.isHeld(KEY));
		}

	}

	@Aspect
	@Order(0)
	static class Doorman {

		@Around("execution(* *..DeniedCallTests.Vault.guarded(..)) && args(allowed)")
		Object deny(ProceedingJoinPoint method, boolean allowed) throws Throwable {
			if (!allowed) {
				throw new AccessDeniedException("no");
			}
			return method.proceed();
		}

		@Around("execution(* *..DeniedCallTests.Vault.guardedThenAuthorized(..))")
		Object requireLease(ProceedingJoinPoint method) throws Throwable {
			assertThat(CurrentLock.isHeld(KEY)).isTrue();
			return method.proceed();
		}

	}

	/** It has no order, and therefore runs inside the transaction. */
	@Aspect
	static class Filter {

		@Around("execution(* *..DeniedCallTests.Vault.ignoredOnce(..)) && args(allowed)")
		Object ignore(ProceedingJoinPoint method, boolean allowed) throws Throwable {
			return allowed ? method.proceed() : null;
		}

	}

	@EnableMethodSecurity
	static class Security {

	}

	@EnableReactiveMethodSecurity
	static class ReactiveSecurity {

	}

}
