package org.lockspring.messaging.internal.rabbit;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import com.rabbitmq.client.Channel;
import org.jspecify.annotations.Nullable;
import org.lockspring.messaging.internal.Delivery;
import org.lockspring.messaging.internal.Settlement;
import org.lockspring.messaging.internal.StandIn;

import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.support.AmqpHeaders;

/**
 * Acknowledges and rejects the messages of one delivery that neither the listener nor the
 * container will. The broker closes a channel that settles a message twice.
 */
final class Settlements {

	/**
	 * A quorum queue drops a message that has returned 20 times, a stream ignores its
	 * return, and the earlier parts of a producer's batch would return with it.
	 */
	private static final Set<String> NOT_REQUEUED = Set.of("x-delivery-count", "x-stream-offset",
			AmqpHeaders.BATCH_SIZE);

	private final Channel channel;

	private final AcknowledgeMode mode;

	/** Under AUTO, the container settles this tag, and all open ones before it. */
	private final long lastTag;

	private final List<Message> messages;

	private final Set<Long> settled = ConcurrentHashMap.newKeySet();

	Settlements(Channel channel, AcknowledgeMode mode, List<Message> messages) {
		this.channel = channel;
		this.mode = mode;
		this.messages = messages;
		this.lastTag = messages.stream().mapToLong(Settlements::tag).max().orElse(0);
	}

	/** Return what notes the messages that the listener settles. */
	StandIn.Observer observer(Delivery delivery) {
		return (method, arguments, call) -> {
			Settlement settlement = Settlement.of(method, arguments);
			List<Long> tags = (settlement != null) ? covered(method, arguments) : List.of();
			if (settlement == null || tags.isEmpty()) {
				return call.proceed();
			}
			return delivery.settlements().settle(settlement, () -> {
				this.settled.addAll(tags);
				return call.proceed();
			});
		};
	}

	/** A call may also be about the messages of earlier deliveries. */
	private List<Long> covered(String method, @Nullable Object[] arguments) {
		Stream<Long> tags = this.messages.stream().map(Settlements::tag);
		if (arguments.length < 2 || !(arguments[0] instanceof Long last)) {
			return tags.toList();
		}
		if (method.equals("basicReject") || !Boolean.TRUE.equals(arguments[1])) {
			return tags.filter(last::equals).toList();
		}
		return tags.filter((tag) -> tag <= last || last == 0).toList();
	}

	boolean isOpen() {
		return this.channel.isOpen();
	}

	/** Return those that are neither acknowledged nor rejected. */
	List<Message> open(List<Message> candidates) {
		return candidates.stream().filter((message) -> !this.settled.contains(tag(message))).toList();
	}

	/** Acknowledge duplicates, unless the container does. */
	void acknowledge(List<Message> duplicates) throws IOException {
		for (Message message : duplicates) {
			if (this.mode.isManual() && claim(message)) {
				this.channel.basicAck(tag(message), false);
			}
		}
	}

	/** Keep the failure of a later message in a batch from returning this one. */
	void done(Message message) throws IOException {
		if (this.mode == AcknowledgeMode.AUTO && tag(message) != this.lastTag && claim(message)) {
			this.channel.basicAck(tag(message), false);
		}
	}

	boolean canRequeue(List<Message> waiting) {
		return !this.mode.isAutoAck() && waiting.stream()
			.allMatch((message) -> Collections.disjoint(message.getMessageProperties().getHeaders().keySet(),
					NOT_REQUEUED));
	}

	/** Requeue messages, and return {@code false} if the container has to. */
	boolean requeue(List<Message> waiting, boolean transacted) throws IOException {
		if (!this.mode.isManual()) {
			return false;
		}
		if (transacted) {
			this.channel.txRollback();
		}
		// The rollback has also undone the listener's acknowledgments
		for (Message message : transacted ? this.messages : waiting) {
			if (ownsTag(message)) {
				this.settled.add(tag(message));
				this.channel.basicReject(tag(message), true);
			}
		}
		if (transacted) {
			this.channel.txCommit();
		}
		return true;
	}

	private boolean claim(Message message) {
		return ownsTag(message) && this.settled.add(tag(message));
	}

	/** The parts of a producer's batch share one tag, which belongs to the last part. */
	private static boolean ownsTag(Message message) {
		MessageProperties properties = message.getMessageProperties();
		boolean part = properties.getHeaders().containsKey(AmqpHeaders.BATCH_SIZE)
				&& !properties.getHeaders().containsKey(MessageProperties.SPRING_BATCH_FORMAT);
		return !part || properties.isLastInBatch();
	}

	private static long tag(Message message) {
		return message.getMessageProperties().getDeliveryTag();
	}

}
