package org.lockspring.messaging.internal;

import org.jspecify.annotations.Nullable;

/** What a listener says about its messages, when it settles them by hand. */
public enum Settlement {

	/** The messages are done. */
	ACKNOWLEDGED,

	/** The messages are to be delivered again. */
	RETURNED,

	/** The first ones of a batch are done, and the others are to be delivered again. */
	PARTLY_RETURNED,

	/** The messages have failed, but may come back from a dead-letter queue. */
	REJECTED;

	/**
	 * Classify a call of Kafka's {@code Acknowledgment}, RabbitMQ's {@code Channel}, or a
	 * JMS {@code Message} or {@code Session}.
	 * @return {@code null} if it settles nothing
	 */
	public static @Nullable Settlement of(String method, @Nullable Object[] arguments) {
		return switch (method) {
			case "acknowledge", "basicAck" -> ACKNOWLEDGED;
			case "nack" -> (arguments[0] instanceof Integer index && index > 0) ? PARTLY_RETURNED : RETURNED;
			case "basicNack", "basicReject" ->
				Boolean.TRUE.equals(arguments[arguments.length - 1]) ? RETURNED : REJECTED;
			case "basicRecover", "recover", "rollback" -> RETURNED;
			default -> null;
		};
	}

	boolean acknowledges() {
		return this == ACKNOWLEDGED || this == PARTLY_RETURNED;
	}

}
