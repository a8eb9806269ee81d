package org.lockspring.annotation.internal.call;

import java.util.stream.Stream;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockedMethod;

import org.springframework.aop.Advisor;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.access.prepost.PostFilter;
import org.springframework.util.ClassUtils;

/** The advice with which Spring Security examines the result of a method. */
public final class PostAuthorization {

	private static final String ANNOTATIONS = "org.springframework.security.access.prepost.";

	private PostAuthorization() {
	}

	/**
	 * Return whether an advisor of Spring Security examines the result of a method. All
	 * have the same class, so only the pointcut tells.
	 */
	static boolean isAppliedBy(Advisor advisor, LockedMethod method) {
		return Stream.of("PostAuthorize", "PostFilter").anyMatch((name) -> method.isAnnotatedWith(ANNOTATIONS + name))
				&& (selects(advisor, "authorized") || selects(advisor, "filtered"));
	}

	private static boolean selects(Advisor advisor, String sample) {
		return LockAdvisors.appliesTo(advisor, ClassUtils.getMethod(Samples.class, sample), Samples.class);
	}

	/**
	 * Let advice that lies outside of a transaction deny the result before the commit. It
	 * runs again in its own place, which a cache hit would not get past.
	 */
	public static void anticipate(Advisor advisor, MethodInvocation call, @Nullable Object result) throws Throwable {
		if (selects(advisor, "authorized")) {
			((MethodInterceptor) advisor.getAdvice()).invoke(new Returned(call, result));
		}
	}

	/** Methods to try a pointcut on. */
	interface Samples {

		@PostAuthorize("true")
		Object authorized();

		@PostFilter("true")
		Object filtered();

	}

}
