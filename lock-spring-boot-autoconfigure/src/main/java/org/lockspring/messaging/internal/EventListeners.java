package org.lockspring.messaging.internal;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import org.lockspring.annotation.OnBusy;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Report;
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
public final class EventListeners {

	private static final String TRANSACTIONAL = "org.springframework.transaction.event.TransactionalEventListener";

	private static final String MODULITH = "org.springframework.modulith.events.core.EventPublicationRegistry";

	private static final String MARKER = "org.springframework.messaging.handler.annotation.MessageMapping";

	private static final String KAFKA = "org.springframework.kafka.";

	private static final String AMQP = "org.springframework.amqp.";

	private static final String JMS = "org.springframework.jms.";

	/** The libraries whose containers the starter guards. */
	private static final List<String> GUARDED = List.of(KAFKA, AMQP, JMS);

	/** Without these, the guard of a library cannot keep a message. */
	private static final Map<String, List<PrivateMember>> MEMBERS = Map.of(KAFKA,
			List.of(PrivateMember.KAFKA_RECORD_INTERCEPTOR, PrivateMember.KAFKA_BATCH_INTERCEPTOR), AMQP,
			List.of(PrivateMember.RABBIT_ADVICE, PrivateMember.RABBIT_ERROR_HANDLER), JMS,
			List.of(PrivateMember.JMS_METHOD));

	private static final Set<String> ACKNOWLEDGERS = Set.of(KAFKA + "support.Acknowledgment",
			"com.rabbitmq.client.Channel");

	private static final String CONTAINER_DUTIES = "Let its container acknowledge a message after a WorkAlreadyDoneException, "
			+ "and deliver it again after a pause, without a limit, if RetryableLockFailures matches the exception";

	private EventListeners() {
	}

	/**
	 * Return whether a normal return is all that a duplicate needs. No application code
	 * could catch an exception, and it would only cause another delivery.
	 */
	static boolean acknowledgesByReturning(LockedMethod method) {
		return method.returnType() == void.class && (followsTransaction(method) || isGuarded(method))
				&& !takesAcknowledger(method);
	}

	private static boolean takesAcknowledger(LockedMethod method) {
		return Stream.of(method.method().getParameterTypes())
			.anyMatch((type) -> ACKNOWLEDGERS.contains(type.getName()));
	}

	/** Return whether an event is delivered again if the method fails. */
	public static boolean isRedelivered(LockedMethod method) {
		return isGuarded(method)
				|| (followsTransaction(method) && ClassUtils.isPresent(MODULITH, method.type().getClassLoader()));
	}

	/** Return whether a normal return acknowledges a request, a message or an event. */
	static boolean answersSender(LockedMethod method) {
		return annotations(method).isPresent("org.springframework.web.bind.annotation.RequestMapping")
				|| kind(method).isPresent() || isRedelivered(method);
	}

	/** Return whether it listens to a broker whose containers the starter guards. */
	static boolean isGuarded(LockedMethod method) {
		return kind(method).filter((kind) -> GUARDED.stream().anyMatch(kind::startsWith)).isPresent();
	}

	/** Report a listener whose messages the starter cannot keep. */
	public static void check(LockedMethod method, Reporter reporter) {
		if (method.isRepeatedOnce() && method.locks().get(0).onBusy() == OnBusy.SKIP && method.isAsync()
				&& isRedelivered(method)) {
			reporter.refuse(Risk.UNPROTECTED_LISTENER, method.toString(),
					"it is asynchronous and has 'once' with SKIP, so an event that arrives during another run can be "
							+ "lost if that run fails",
					"Remove %sonBusy = OnBusy.SKIP. A duplicate of committed work is still acknowledged"
						.formatted(isGuarded(method) ? "@Async and " : ""));
		}
		String kind = kind(method).orElse(null);
		if (kind == null) {
			return;
		}
		if (isGuarded(method)) {
			checkMembers(method, kind, reporter);
			checkGuarded(method, kind, reporter);
		}
		else if (method.isOnce() || method.locks().stream().anyMatch((lock) -> lock.onBusy() == OnBusy.SKIP)) {
			reporter.warn(Risk.UNPROTECTED_LISTENER, method.toString(),
					"the starter does not know the container of @%s, which may lose a message whose lock is busy, or repeat a duplicate forever"
						.formatted(ClassUtils.getShortName(kind)),
					CONTAINER_DUTIES
							+ ". Do not use onBusy = OnBusy.SKIP, which acknowledges a message that has not run");
		}
	}

	private static void checkMembers(LockedMethod method, String kind, Reporter reporter) {
		MEMBERS.entrySet()
			.stream()
			.filter((library) -> kind.startsWith(library.getKey()))
			.flatMap((library) -> library.getValue().stream())
			.filter(PrivateMember::isMissing)
			.forEach((member) -> reporter.report(new Report(Risk.UNSUPPORTED_VERSION, true, method.toString(),
					"this version of %s has no accessible '%s', so %s".formatted(member.type(), member.member(),
							member.consequence()),
					"Use an earlier version of that library, or upgrade the lock library")
				.named(member.member())));
	}

	private static void checkGuarded(LockedMethod method, String kind, Reporter reporter) {
		if (hasErrorHandler(method, kind)) {
			reporter.refuse(Risk.UNPROTECTED_LISTENER, method.toString(),
					"its errorHandler receives the exceptions of its lock before the container does. If that returns "
							+ "normally, a message whose lock is busy is lost",
					("Remove the errorHandler. Or let it rethrow an exception whose cause is a LockException or matches "
							+ "RetryableLockFailures, and add '%s' to %s")
						.formatted(LockedMethod.name(method.method(), method.type()),
								Risk.UNPROTECTED_LISTENER.property()));
		}
		if (method.locks().stream().allMatch((lock) -> lock.onBusy() == OnBusy.SKIP)) {
			return; // it does not want a message whose lock is busy
		}
		Risk risk = kind.startsWith(KAFKA) ? Risk.ASYNC_KAFKA_LISTENER : Risk.UNPROTECTED_LISTENER;
		String parallel = "For parallel deliveries, add concurrency = \"4\" to the listener's annotation";
		if (method.isAsync()) {
			reporter.refuse(risk, method.toString(),
					"with @Async, its container never learns that its lock was busy, so that message is lost",
					"Remove @Async. " + parallel);
		}
		else if (method.completion() != LockedMethod.Completion.RETURN) {
			reporter.refuse(risk, method.toString(),
					"its result is asynchronous, so a message whose lock is busy is " + (kind.startsWith(AMQP)
							? "rejected, or requeued without a pause until a quorum queue drops it" : "lost"),
					"Let it return void or its reply, and wait for its work with join(), block() or runBlocking. "
							+ parallel);
		}
	}

	/**
	 * A {@code @KafkaHandler} or {@code @RabbitHandler} has the listener on its class.
	 */
	private static boolean hasErrorHandler(LockedMethod method, String kind) {
		return (kind.endsWith("Handler") ? MergedAnnotations.from(method.type(), SearchStrategy.TYPE_HIERARCHY)
				: annotations(method))
			.stream(MARKER)
			.map(MergedAnnotation::getMetaSource)
			.filter(Objects::nonNull)
			.anyMatch((listener) -> !listener.getValue("errorHandler", String.class).orElse("").isBlank());
	}

	/** Report a busy lock that can lose the message of this thread. */
	static void checkBusy(LockedMethod method, Reporter reporter) {
		if (Delivery.current() == null && method.completion() == LockedMethod.Completion.RETURN
				&& kind(method).isPresent()) {
			reporter.warn(Risk.UNPROTECTED_LISTENER, method.toString(),
					"its lock was busy in a call that did not come from a guarded container, so the message may be "
							+ "lost. The starter guards the standard Kafka, RabbitMQ and JMS containers that exist "
							+ "at startup, unless lock.listeners.enabled is false",
					CONTAINER_DUTIES);
		}
	}

	/** Report a listener that has to acknowledge by hand, and has no parameter for it. */
	static void checkHiddenAcknowledgment(LockedMethod method, Reporter reporter) {
		// A JMS container acknowledges in any case
		if (kind(method).filter((kind) -> !kind.startsWith(JMS)).isPresent()) {
			reporter.warn(Risk.UNPROTECTED_LISTENER, method.toString(),
					"it acknowledges manually. If it does so through a header, the acknowledgment precedes its commit, "
							+ "and a crash or a nack loses the message",
					"Take the Acknowledgment as a parameter, or let the container acknowledge");
		}
	}

	/**
	 * Report a {@code once} listener that settles its messages where no guard sees it.
	 */
	static void checkUnguardedAcknowledgment(LockedMethod method, Reporter reporter) {
		if (method.isRepeatedOnce() && takesAcknowledger(method) && isGuarded(method)) {
			reporter.warn(Risk.UNPROTECTED_LISTENER, method.toString(),
					"it can acknowledge manually, and a call did not come from a guarded container. An acknowledgment "
							+ "then precedes the commit, and the delivery after a nack is skipped as a duplicate",
					"Move the work to a 'once' method of another bean, and acknowledge after its call");
		}
	}

	/** Before the commit, an exception reaches the publisher, which may rely on it. */
	public static boolean followsTransaction(LockedMethod method) {
		MergedAnnotation<?> listener = annotations(method).get(TRANSACTIONAL);
		return listener.getValue("phase").filter((phase) -> !phase.toString().equals("BEFORE_COMMIT")).isPresent();
	}

	/**
	 * Return the annotation that carries Spring's marker of listeners. Directly on a
	 * method, the marker maps requests, as in STOMP.
	 */
	private static Optional<String> kind(LockedMethod method) {
		return annotations(method).stream(MARKER)
			.map(MergedAnnotation::getMetaSource)
			.filter(Objects::nonNull)
			.map((listener) -> listener.getType().getName())
			.findFirst();
	}

	private static MergedAnnotations annotations(LockedMethod method) {
		return MergedAnnotations.from(method.method(), SearchStrategy.TYPE_HIERARCHY);
	}

}
