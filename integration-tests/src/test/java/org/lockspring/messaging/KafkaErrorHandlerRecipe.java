package org.lockspring.messaging;

import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.util.backoff.FixedBackOff;

/** The error handler of docs/guide/events.md. */
class KafkaErrorHandlerRecipe {

	@Bean
	static DefaultErrorHandler errorHandler(KafkaTemplate<?, ?> kafka) {
		DefaultErrorHandler handler = new DefaultErrorHandler(new DeadLetterPublishingRecoverer(kafka),
				new FixedBackOff(500, 2));
		handler.setBackOffFunction((record, failure) -> {
			Throwable cause = (failure instanceof BatchListenerFailedException) ? failure.getCause() : failure;
			return (cause instanceof CannotCreateTransactionException)
					? new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS) : null;
		});
		return handler;
	}

}
