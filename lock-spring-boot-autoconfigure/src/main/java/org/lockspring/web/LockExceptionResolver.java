package org.lockspring.web;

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
import org.springframework.web.ErrorResponseException;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.handler.HandlerExceptionResolverComposite;
import org.springframework.web.servlet.mvc.method.annotation.ExceptionHandlerExceptionResolver;

/**
 * Answers a request that a lock has refused with a problem detail, in Spring MVC. It is
 * the last resolver, and not an advice, so that every exception handler of the
 * application comes first. The application's {@code ResponseEntityExceptionHandler}
 * renders the problem, as an {@link ErrorResponseException}.
 *
 * @since 0.1.0
 */
public final class LockExceptionResolver implements HandlerExceptionResolver, Ordered, AopInfrastructureBean {

	private final Supplier<Stream<HandlerExceptionResolver>> resolvers;

	/**
	 * Create a resolver.
	 * @param resolvers supplies the resolvers of the application, in their order
	 */
	public LockExceptionResolver(Supplier<Stream<HandlerExceptionResolver>> resolvers) {
		this.resolvers = resolvers;
	}

	@Override
	public int getOrder() {
		return Ordered.LOWEST_PRECEDENCE;
	}

	@Override
	public @Nullable ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response,
			@Nullable Object handler, Exception ex) {
		ProblemDetail problem = LockProblems.of(ex);
		if (problem == null || response.isCommitted()) {
			return null;
		}
		Exception answer = new ErrorResponseException(HttpStatusCode.valueOf(problem.getStatus()), problem, ex);
		for (HandlerExceptionResolver resolver : annotatedHandlers()) {
			ModelAndView rendered = resolver.resolveException(request, response, handler, answer);
			if (rendered != null) {
				LockProblems.log(request.getMethod(), request.getRequestURI(), problem, ex);
				return rendered;
			}
		}
		return null;
	}

	/** Spring's other resolvers would send the status without a problem detail. */
	private List<HandlerExceptionResolver> annotatedHandlers() {
		return this.resolvers.get()
			.flatMap((resolver) -> (resolver instanceof HandlerExceptionResolverComposite composite)
					? composite.getExceptionResolvers().stream() : Stream.of(resolver))
			.filter(ExceptionHandlerExceptionResolver.class::isInstance)
			.toList();
	}

}
