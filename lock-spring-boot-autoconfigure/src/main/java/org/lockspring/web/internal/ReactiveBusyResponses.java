package org.lockspring.web.internal;

import java.util.Locale;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.RefusalTranslator;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.MessageSource;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;

/**
 * Lets the reactive locks of a request signal a {@link BusyResponseException}. WebFlux
 * has no place between a handler method and its exception handlers.
 */
public final class ReactiveBusyResponses implements WebFilter, AopInfrastructureBean {

	/** Return the text of a message code in the language of a request, if it has one. */
	public static @Nullable String translate(String code, ServerWebExchange exchange) {
		MessageSource messages = exchange.getApplicationContext();
		Locale locale = Objects.requireNonNullElse(exchange.getLocaleContext().getLocale(), Locale.getDefault());
		return (messages != null) ? messages.getMessage(code, null, null, locale) : null;
	}

	@Override
	public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
		RefusalTranslator translator = (busy) -> Objects
			.requireNonNullElse(BusyResponseException.of(busy, (code) -> translate(code, exchange)), busy);
		return chain.filter(exchange).contextWrite((context) -> context.put(RefusalTranslator.class, translator));
	}

}
