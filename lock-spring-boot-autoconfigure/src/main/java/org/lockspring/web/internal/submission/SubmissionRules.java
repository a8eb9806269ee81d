package org.lockspring.web.internal.submission;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.method.HandlerMethod;

/** The application's settings for {@code @RejectDuplicates}, and its guarded methods. */
public final class SubmissionRules implements AopInfrastructureBean {

	private final IgnoredNames ignored;

	private final @Nullable String busyMessage;

	/** Only names, because a handler may be the method of an interface. */
	private final Set<String> guarded = ConcurrentHashMap.newKeySet();

	/** Whether a guarded method is no handler, so that any request may reach it. */
	private volatile boolean anywhere;

	/** Create the defaults. */
	public SubmissionRules() {
		this(new IgnoredNames(List.of(), List.of(), List.of()), null);
	}

	/** Create the rules from the properties {@code lock.duplicates.*}. */
	public SubmissionRules(IgnoredNames ignored, @Nullable String busyMessage) {
		this.ignored = ignored;
		this.busyMessage = busyMessage;
	}

	/** Return the message of methods that have none of their own, if there is one. */
	public @Nullable String busyMessage() {
		return this.busyMessage;
	}

	IgnoredNames ignored() {
		return this.ignored;
	}

	void guard(Method method) {
		this.guarded.add(method.getName());
		if (!AnnotatedElementUtils.hasAnnotation(method, RequestMapping.class)) {
			this.anywhere = true;
		}
	}

	/** An application without a guard keeps its requests as they are. */
	boolean hasGuards() {
		return !this.guarded.isEmpty();
	}

	/** Return whether a request may reach a guard, given its handler if that is known. */
	boolean mayGuard(@Nullable Object handler) {
		return this.anywhere || handler == null
				|| (handler instanceof HandlerMethod method && this.guarded.contains(method.getMethod().getName()));
	}

}
