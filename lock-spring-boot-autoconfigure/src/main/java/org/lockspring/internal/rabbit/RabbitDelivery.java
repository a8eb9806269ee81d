package org.lockspring.internal.rabbit;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import com.rabbitmq.client.Channel;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.delivery.ListenerGuard;
import org.lockspring.internal.delivery.Verdict;

import org.springframework.amqp.AmqpException;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.ImmediateAcknowledgeAmqpException;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.support.ListenerExecutionFailedException;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * Delivers one message or batch until its verdict is final. A refused message waits in
 * the consumer. It makes way for later ones only while the broker does not count that.
 */
final class RabbitDelivery {

	private final ProxyMethodInvocation invocation;

	private final ListenerGuard guard;

	private final boolean ownHandler;

	private final boolean transacted;

	private final boolean batch;

	private final List<Message> received;

	private final Settlements settlements;

	@SuppressWarnings("unchecked")
	RabbitDelivery(ProxyMethodInvocation invocation, AbstractMessageListenerContainer container, ListenerGuard guard,
			boolean ownHandler) {
		Object data = Objects.requireNonNull(invocation.getArguments()[1]);
		this.invocation = invocation;
		this.guard = guard;
		this.ownHandler = ownHandler;
		this.transacted = container.isChannelTransacted();
		this.batch = data instanceof List;
		// The listener may change its list
		this.received = this.batch ? List.copyOf((List<Message>) data) : List.of((Message) data);
		this.settlements = new Settlements((Channel) Objects.requireNonNull(invocation.getArguments()[0]),
				container.getAcknowledgeMode(), this.received);
	}

	void deliver() throws Throwable {
		deliver(this.received);
	}

	private void deliver(List<Message> messages) throws Throwable {
		List<Message> open = messages;
		Throwable failure;
		while ((failure = attempt(open)) != null) {
			int delivered = open.size();
			open = this.settlements.open(open);
			if (this.ownHandler || isDecided(failure)) {
				this.guard.passOn(failure);
				throw fail(failure, open);
			}
			switch (open.isEmpty() ? Verdict.FAIL : this.guard.judge(failure, delivered, this.transacted)) {
				case REPEAT -> {
					if (!this.guard.pause(failure, this.transacted) || !this.settlements.isOpen()) {
						throw requeuing(failure, open);
					}
					if (this.transacted || (this.guard.shouldMakeWay() && this.settlements.canRequeue(open))) {
						if (!this.settlements.requeue(open, this.transacted) || this.transacted) {
							throw requeuing(failure, open);
						}
						return;
					}
				}
				case ACKNOWLEDGE -> {
					this.settlements.acknowledge(open);
					return;
				}
				case DISCARD -> {
					if (this.transacted || !this.settlements.reject(open)) {
						throw rejection(failure);
					}
					return;
				}
				case SPLIT -> {
					for (Message message : open) {
						deliver(List.of(message));
						this.settlements.done(message);
					}
					return;
				}
				case FAIL -> throw fail(failure, open);
			}
		}
	}

	/** Call the listener, and return its exception. */
	private @Nullable Throwable attempt(List<Message> messages) throws IOException {
		this.guard.begin(this.settlements.acknowledgers());
		try {
			this.invocation
				.invocableClone(this.settlements.forListener(),
						this.batch ? new ArrayList<>(messages) : messages.get(0))
				.proceed();
		}
		catch (Throwable ex) {
			this.guard.end(ex);
			return ex;
		}
		if (this.guard.end()) {
			this.settlements.acknowledge(messages);
		}
		return null;
	}

	/** The ordinary path may requeue a message for ever, which must not spin. */
	private Throwable fail(Throwable failure, List<Message> messages) {
		if (this.guard.isFromLock(failure) && !isDecided(failure) && messages.stream()
			.anyMatch((message) -> Boolean.TRUE.equals(message.getMessageProperties().isRedelivered()))) {
			this.guard.pause(failure, false);
		}
		return failure;
	}

	/** Return whether the listener or its advice has said what becomes of the message. */
	private static boolean isDecided(Throwable failure) {
		return ListenerGuard.causes(failure)
			.anyMatch((cause) -> cause instanceof AmqpRejectAndDontRequeueException
					|| cause instanceof ImmediateRequeueAmqpException
					|| cause instanceof ImmediateAcknowledgeAmqpException);
	}

	/**
	 * Any other outer type restarts the consumer, which costs its messages a delivery.
	 */
	@SuppressWarnings("removal") // Spring Boot 3 lacks its successor
	private static AmqpException requeuing(Throwable failure, List<Message> messages) {
		return new ListenerExecutionFailedException("A lock has refused the message",
				new ImmediateRequeueAmqpException(failure), messages.toArray(Message[]::new));
	}

	private static AmqpException rejection(Throwable failure) {
		return new AmqpRejectAndDontRequeueException("A lock has ended the listener", true, failure);
	}

}
