package org.lockspring.upgrade;

import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.After;
import org.aspectj.lang.annotation.AfterReturning;
import org.aspectj.lang.annotation.AfterThrowing;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;

import org.springframework.core.Ordered;

/** The aspects of a {@link SmallProgram}. They count what they see. */
final class Aspects {

	private static final String DEPOSIT = "execution(* org.lockspring.upgrade.Job*.deposit(..))";

	private Aspects() {
	}

	static Counting create(SmallProgram.Aspect definition, Script script) {
		Counting aspect = switch (definition.kind()) {
			case BEFORE -> new Entering();
			case AFTER -> new Leaving();
			case AFTER_RETURNING -> new Mailing();
			case AFTER_THROWING -> new Alerting();
			case AROUND -> new Surrounding();
			case SWALLOWING -> new Swallowing();
			case TRANSLATING -> new Translating();
			case REPLACING -> new Replacing();
			case REPEATING -> new Repeating();
			case TENANT -> new Routing();
			case NESTING -> new Nesting();
			case EACH_TENANT -> new Looping();
		};
		aspect.script = script;
		aspect.order = (definition.order() < 0) ? Ordered.LOWEST_PRECEDENCE : definition.order();
		return aspect;
	}

	abstract static class Counting implements Ordered {

		Script script;

		private int order;

		@Override
		public int getOrder() {
			return this.order;
		}

	}

	@Aspect
	static class Entering extends Counting {

		@Before(DEPOSIT)
		void count() {
			this.script.count("entered before");
		}

	}

	@Aspect
	static class Leaving extends Counting {

		@After(DEPOSIT)
		void count() {
			this.script.count("entered finally");
		}

	}

	@Aspect
	static class Mailing extends Counting {

		@AfterReturning(DEPOSIT)
		void count() {
			this.script.count("success mail");
		}

	}

	@Aspect
	static class Alerting extends Counting {

		@AfterThrowing(DEPOSIT)
		void count() {
			this.script.count("failure alert");
		}

	}

	@Aspect
	static class Surrounding extends Counting {

		@Around(DEPOSIT)
		Object count(ProceedingJoinPoint method) throws Throwable {
			this.script.count("entered around");
			try {
				Object result = method.proceed();
				this.script.count("success around");
				return result;
			}
			catch (Exception ex) {
				this.script.count("failure around");
				throw ex;
			}
		}

	}

	@Aspect
	static class Swallowing extends Counting {

		@Around(DEPOSIT)
		Object swallow(ProceedingJoinPoint method) {
			try {
				return method.proceed();
			}
			catch (Throwable ex) {
				return "fallback";
			}
		}

	}

	@Aspect
	static class Translating extends Counting {

		@Around(DEPOSIT)
		Object translate(ProceedingJoinPoint method) {
			try {
				return method.proceed();
			}
			catch (Throwable ex) {
				throw new UnsupportedOperationException(ex);
			}
		}

	}

	@Aspect
	static class Replacing extends Counting {

		@Around(DEPOSIT)
		Object replace(ProceedingJoinPoint method) throws Throwable {
			return "[" + method.proceed() + "]";
		}

	}

	/** As an aspect that runs a job for each tenant of one database. */
	@Aspect
	static class Repeating extends Counting {

		@Around(DEPOSIT)
		Object repeat(ProceedingJoinPoint method) throws Throwable {
			method.proceed();
			return method.proceed();
		}

	}

	/** In two parts, as many applications write it. */
	@Aspect
	static class Routing extends Counting {

		@Before(DEPOSIT)
		void choose() {
			this.script.tenant.set("north");
		}

		@AfterReturning(DEPOSIT)
		void clear() {
			this.script.tenant.remove();
		}

		@AfterThrowing(DEPOSIT)
		void clearAfterFailure() {
			this.script.tenant.remove();
		}

	}

	/** Keeps state during a call, and expects no {@link Error}. */
	@Aspect
	static class Nesting extends Counting {

		@Before(DEPOSIT)
		void enter() {
			this.script.depth.incrementAndGet();
		}

		@AfterReturning(DEPOSIT)
		void leave() {
			this.script.depth.decrementAndGet();
		}

		@AfterThrowing(pointcut = DEPOSIT, throwing = "failure")
		void leaveAfter(Exception failure) {
			leave();
		}

	}

	/** The outcome of the call is that of the second tenant. */
	@Aspect
	static class Looping extends Counting {

		@Around(DEPOSIT)
		Object loop(ProceedingJoinPoint method) throws Throwable {
			SmallProgram.Outcome outcome = this.script.outcome;
			try {
				this.script.outcome = SmallProgram.Outcome.DONE;
				method.proceed();
				this.script.outcome = outcome;
				this.script.tenant.set("north");
				return method.proceed();
			}
			finally {
				this.script.tenant.remove();
			}
		}

	}

}
