package org.lockspring.annotation;

import java.util.stream.Stream;

import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * Recognizes the methods to which a framework delivers events. All types are optional, so
 * they are known by name.
 */
final class EventListeners {

	private static final String TRANSACTIONAL = "org.springframework.transaction.event.TransactionalEventListener";

	private static final String MODULITH = "org.springframework.modulith.events.core.EventPublicationRegistry";

	private static final String KAFKA = "org.springframework.kafka.";

	private EventListeners() {
	}

	/**
	 * Return whether a normal return is all that a duplicate needs. No application code
	 * could catch an exception, and it would only cause another delivery.
	 */
	static boolean acknowledgesByReturning(LockedMethod method) {
		return method.returnType() == void.class && (followsTransaction(method) || isKafkaListener(method))
				&& Stream.of(method.method().getParameterTypes())
					.noneMatch((type) -> type.getName().equals(KAFKA + "support.Acknowledgment"));
	}

	/** Return whether an event is delivered again if the method fails. */
	static boolean isRedelivered(LockedMethod method) {
		return isKafkaListener(method)
				|| (followsTransaction(method) && ClassUtils.isPresent(MODULITH, method.type().getClassLoader()));
	}

	/** Return whether the method handles HTTP requests, as a webhook does. */
	static boolean isHandler(LockedMethod method) {
		return annotations(method).isPresent("org.springframework.web.bind.annotation.RequestMapping");
	}

	/** Report a listener whose record no error handler can keep. */
	static void checkLateFailure(LockedMethod method, Reporter reporter) {
		if (isKafkaListener(method) && method.completion() != LockedMethod.Completion.RETURN) {
			reporter.suspect(Risk.ASYNC_KAFKA_LISTENER, method.toString(),
					"Spring Kafka acknowledges a record whose asynchronous result fails, so a busy lock can lose it",
					"Let the listener do its work before it returns");
		}
	}

	/** Before the commit, an exception reaches the publisher, which may rely on it. */
	private static boolean followsTransaction(LockedMethod method) {
		MergedAnnotation<?> listener = annotations(method).get(TRANSACTIONAL);
		return listener.getValue("phase").filter((phase) -> !phase.toString().equals("BEFORE_COMMIT")).isPresent();
	}

	private static boolean isKafkaListener(LockedMethod method) {
		return Stream.of("KafkaListener", "KafkaHandler")
			.anyMatch((name) -> annotations(method).isPresent(KAFKA + "annotation." + name));
	}

	private static MergedAnnotations annotations(LockedMethod method) {
		return MergedAnnotations.from(method.method(), SearchStrategy.TYPE_HIERARCHY);
	}

}
