package org.lockspring.annotation;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.atomic.AtomicInteger;

import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/**
 * Classes that only {@link WeavingLoader} weaves.
 */
final class WovenClasses {

	private WovenClasses() {
	}

	@EnableScheduling
	static class Cron {

		@Scheduled(cron = "@hourly", zone = "UTC")
		@DistributedLock("cron")
		public void run() {
		}

	}

	static class Stepped {

		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		@DistributedLock(key = "stepped", mode = LockMode.CORRECTNESS, once = "@daily")
		public void run() {
		}

	}

	static class Service {

		public String outer(String id) {
			return inner(id);
		}

		@DistributedLock("'inner-' + #id")
		String inner(String id) {
			return CurrentLock.isHeld("inner-" + id) ? "held" : "free";
		}

		@DistributedLock("final")
		public final boolean finalMethod() {
			return CurrentLock.isHeld("final");
		}

		boolean callPrivate() {
			return privateMethod();
		}

		@DistributedLock("private")
		private boolean privateMethod() {
			return CurrentLock.isHeld("private");
		}

		@DistributedLock("static-#{#p0}")
		static boolean staticMethod(String id) {
			return CurrentLock.isHeld("static-" + id);
		}

		@Composed
		public boolean composed() {
			return CurrentLock.isHeld("composed");
		}

		@DistributedLock("r2")
		@DistributedLock("r1")
		public boolean repeated() {
			return CurrentLock.isHeld("r1") && CurrentLock.isHeld("r2");
		}

		@DistributedLock("composed")
		@Retention(RetentionPolicy.RUNTIME)
		@Target(ElementType.METHOD)
		@interface Composed {

		}

	}

	@DistributedLock("type")
	static class LockedType {

		void packagePrivate() {
		}

		@Override
		public String toString() {
			return "plain";
		}

	}

	static class Subclass extends LockedType {

		public void own() {
		}

	}

	static class Mistaken {

		@DistributedLock("#unknown")
		public void run(String id) {
		}

	}

	@EnableRetry
	@EnableResilientMethods
	public static class Retried {

		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "framework", minHold = "20s", onBusy = OnBusy.SKIP)
		public void framework(AtomicInteger attempts) {
			throw new IllegalStateException("attempt " + attempts.incrementAndGet());
		}

		@org.springframework.retry.annotation.Retryable(backoff = @Backoff(1))
		@DistributedLock(key = "spring-retry", minHold = "20s", onBusy = OnBusy.SKIP)
		public void springRetry(AtomicInteger attempts) {
			throw new IllegalStateException("attempt " + attempts.incrementAndGet());
		}

	}

	interface Api {

		@DistributedLock("interface")
		void run();

	}

	static class LockedByInterface implements Api {

		@Override
		public void run() {
		}

	}

	interface NamingApi {

		@DistributedLock("#from")
		String move(String from, String to);

	}

	static class Swapping implements NamingApi {

		@Override
		public String move(String to, String from) {
			return CurrentLock.isHeld(to) ? to : "unlocked";
		}

	}

	static class GenericBase<T> {

		public String move(T to, T from) {
			return CurrentLock.isHeld(String.valueOf(to)) ? "locked" : "unlocked";
		}

	}

	static class GenericMover extends GenericBase<String> implements NamingApi {

	}

}
