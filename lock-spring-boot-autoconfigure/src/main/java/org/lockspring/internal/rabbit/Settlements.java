package org.lockspring.internal.rabbit;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import com.rabbitmq.client.Channel;
import org.lockspring.internal.delivery.StandIn;

import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.rabbit.connection.ChannelProxy;
import org.springframework.amqp.support.AmqpHeaders;

/**
 * Acknowledges and rejects the messages of one delivery that neither the listener nor the
 * container will. The broker closes a channel that settles a message twice.
 */
final class Settlements {

	private static final Set<String> METHODS = Set.of("basicAck", "basicNack", "basicReject");

	private static final List<Class<?>> CHANNELS = List.of(ChannelProxy.class, Channel.class);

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

	List<Class<?>> acknowledgers() {
		return this.mode.isManual() ? CHANNELS : List.of();
	}

	/** Return the channel for the listener, which notes what that settles. */
	Object forListener() {
		// Spring AMQP itself rejects those of a batch that it cannot convert
		if (!this.mode.isManual() && this.messages.size() == 1) {
			return this.channel;
		}
		return StandIn.of(this.channel, (this.channel instanceof ChannelProxy) ? ChannelProxy.class : Channel.class,
				(method, arguments, call) -> {
					if (METHODS.contains(method) && arguments[0] instanceof Long last) {
						boolean multiple = !method.equals("basicReject") && Boolean.TRUE.equals(arguments[1]);
						this.settled.add(last);
						if (multiple) {
							this.messages.stream()
								.map(Settlements::tag)
								.filter((tag) -> tag < last || last == 0)
								.forEach(this.settled::add);
						}
					}
					return call.proceed();
				});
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

	/** Reject messages for good, and return {@code false} if the container has to. */
	boolean reject(List<Message> failed) throws IOException {
		for (Message message : failed) {
			if (this.mode.isAutoAck() || !claim(message)) {
				continue;
			}
			if (!this.mode.isManual() && tag(message) == this.lastTag) {
				return false;
			}
			this.channel.basicReject(tag(message), false);
		}
		return true;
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
