package org.lockspring.web.internal;

import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.Ordered;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.util.ClassUtils;
import org.springframework.web.ErrorResponseException;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.handler.HandlerExceptionResolverComposite;
import org.springframework.web.servlet.mvc.method.annotation.ExceptionHandlerExceptionResolver;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;

/**
 * Answers a request that a lock has refused with a problem detail, in Spring MVC. It is
 * the last resolver, and not an advice, so that every exception handler of the
 * application comes first. The application's {@code ResponseEntityExceptionHandler}
 * renders the problem, as an {@link ErrorResponseException}. Without such a handler, the
 * error page has the status, unless a busy lock has a
 * {@linkplain org.lockspring.LockRequest#withBusyMessage message}.
 *
 * @since 0.1.0
 */
public final class LockExceptionResolver implements HandlerExceptionResolver, Ordered, AopInfrastructureBean {

	private final Supplier<Stream<HandlerExceptionResolver>> resolvers;

	private final ResponseRules rules;

	/**
	 * Create a resolver.
	 * @param resolvers supplies the resolvers of the application, in their order
	 */
	public LockExceptionResolver(Supplier<Stream<HandlerExceptionResolver>> resolvers, ResponseRules rules) {
		this.resolvers = resolvers;
		this.rules = rules;
	}

	@Override
	public int getOrder() {
		return Ordered.LOWEST_PRECEDENCE;
	}

	@Override
	public @Nullable ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response,
			@Nullable Object handler, Exception ex) {
		ProblemDetail problem = LockProblems.of(ex, this.rules,
				(code) -> BusyResponseResolver.translate(code, request));
		if (problem == null || response.isCommitted()) {
			return null;
		}
		if (!LockProblems.isBody(ex, this.rules)) {
			return sendError(request, response, problem, ex);
		}
		Exception answer = new ErrorResponseException(HttpStatusCode.valueOf(problem.getStatus()), problem, ex);
		for (HandlerExceptionResolver resolver : annotatedHandlers()) {
			ModelAndView rendered = resolver.resolveException(request, response, handler, answer);
			if (rendered == null && !this.rules.problemDetails()) {
				rendered = resolver.resolveException(request, response, Renderer.asHandler(), answer);
			}
			if (rendered != null) {
				LockProblems.log(request.getMethod(), request.getRequestURI(), problem, ex);
				return rendered;
			}
		}
		return null;
	}

	private static @Nullable ModelAndView sendError(HttpServletRequest request, HttpServletResponse response,
			ProblemDetail problem, Exception failure) {
		try {
			response.sendError(problem.getStatus());
		}
		catch (IOException ex) {
			failure.addSuppressed(ex);
			return null;
		}
		LockProblems.log(request.getMethod(), request.getRequestURI(), problem, failure);
		return new ModelAndView();
	}

	/** Spring's other resolvers would send the status without a problem detail. */
	private List<HandlerExceptionResolver> annotatedHandlers() {
		return this.resolvers.get()
			.flatMap((resolver) -> (resolver instanceof HandlerExceptionResolverComposite composite)
					? composite.getExceptionResolvers().stream() : Stream.of(resolver))
			.filter(ExceptionHandlerExceptionResolver.class::isInstance)
			.toList();
	}

	/**
	 * Poses as the controller, so that the application's message converters write the
	 * problem. As an advice, it would also answer Spring's own exceptions.
	 */
	private static final class Renderer extends ResponseEntityExceptionHandler {

		static HandlerMethod asHandler() {
			return new HandlerMethod(new Renderer(), ClassUtils.getMethod(ResponseEntityExceptionHandler.class,
					"handleException", Exception.class, WebRequest.class));
		}

	}

}
