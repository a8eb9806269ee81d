package org.lockspring.web.internal;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.MessageSource;
import org.springframework.core.Ordered;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.handler.HandlerExceptionResolverComposite;
import org.springframework.web.servlet.mvc.support.DefaultHandlerExceptionResolver;
import org.springframework.web.servlet.support.RequestContextUtils;

/**
 * Offers a refusal to the application's exception handlers in Spring MVC as a
 * {@link BusyResponseException}. A lock cannot throw that itself: if no handler takes it,
 * Spring would send its status without a problem detail.
 */
public final class BusyResponseResolver implements HandlerExceptionResolver, Ordered, AopInfrastructureBean {

	private final Supplier<Stream<HandlerExceptionResolver>> resolvers;

	/** Create a resolver, given all of the application. */
	public BusyResponseResolver(Supplier<Stream<HandlerExceptionResolver>> resolvers) {
		this.resolvers = resolvers;
	}

	/** Return the text of a message code in the language of a request, if it has one. */
	public static @Nullable String translate(String code, HttpServletRequest request) {
		MessageSource messages = RequestContextUtils.findWebApplicationContext(request);
		return (messages != null) ? messages.getMessage(code, null, null, RequestContextUtils.getLocale(request))
				: null;
	}

	/** Return the order just before that of the standard resolvers. */
	@Override
	public int getOrder() {
		return -1;
	}

	@Override
	public @Nullable ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response,
			@Nullable Object handler, Exception ex) {
		BusyResponseException busy = BusyResponseException.of(ex, (code) -> translate(code, request));
		if (busy == null) {
			return null;
		}
		for (HandlerExceptionResolver resolver : ofTheApplication()) {
			ModelAndView rendered = resolver.resolveException(request, response, handler, busy);
			if (rendered != null) {
				return rendered;
			}
		}
		return null;
	}

	private List<HandlerExceptionResolver> ofTheApplication() {
		return this.resolvers.get()
			.flatMap((resolver) -> (resolver instanceof HandlerExceptionResolverComposite standard)
					? standard.getExceptionResolvers().stream() : Stream.empty())
			.takeWhile((resolver) -> !(resolver instanceof DefaultHandlerExceptionResolver))
			.toList();
	}

}
