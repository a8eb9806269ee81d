package org.lockspring.messaging.internal.rabbit;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

import com.rabbitmq.client.Channel;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.ChainIndex;
import org.lockspring.messaging.internal.ContainerGuard;
import org.lockspring.messaging.internal.Delivery;
import org.lockspring.messaging.internal.ListenerGuard;
import org.lockspring.messaging.internal.Verdict;

import org.springframework.amqp.AmqpException;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.ImmediateAcknowledgeAmqpException;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.support.ListenerExecutionFailedException;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * Delivers one message or batch until its verdict is final. A refused message waits in
 * the consumer. It makes way for later ones only while the broker does not count that.
 */
final class RabbitDelivery {

	private static final String ATTRIBUTE = RabbitDelivery.class.getName();

	private final ProxyMethodInvocation invocation;

	private final Channel channel;

	private final ObservedChannels channels;

	private final AcknowledgeMode mode;

	private final ListenerGuard guard;

	private final boolean ownHandler;

	private final boolean transacted;

	private final boolean batch;

	private final List<Message> received;

	private final Settlements settlements;

	/** The listener's latest exception, as the application's advice has received it. */
	private volatile @Nullable Throwable thrown;

	/** Whether the failure of this attempt has bypassed a retry. */
	private volatile boolean takenFromRetry;

	@SuppressWarnings("unchecked")
	RabbitDelivery(ProxyMethodInvocation invocation, AbstractMessageListenerContainer container, ContainerGuard guard,
			boolean ownHandler, ObservedChannels channels) {
		Object data = Objects.requireNonNull(invocation.getArguments()[1]);
		this.invocation = invocation;
		this.ownHandler = ownHandler;
		this.transacted = container.isChannelTransacted();
		this.batch = data instanceof List;
		// The listener may change its list
		this.received = this.batch ? List.copyOf((List<Message>) data) : List.of((Message) data);
		this.channel = (Channel) Objects.requireNonNull(invocation.getArguments()[0]);
		this.guard = guard.open(this.channel);
		this.channels = channels;
		this.mode = container.getAcknowledgeMode();
		this.settlements = new Settlements(this.channel, this.mode, this.received);
	}

	static @Nullable RabbitDelivery of(MethodInvocation invocation) {
		return (invocation instanceof ProxyMethodInvocation proxied
				&& proxied.getUserAttribute(ATTRIBUTE) instanceof RabbitDelivery delivery) ? delivery : null;
	}

	/** Call the listener behind the application's advice, which may hide its failure. */
	static @Nullable Object reachListener(MethodInvocation invocation) throws Throwable {
		RabbitDelivery delivery = of(invocation);
		if (delivery == null) {
			return invocation.proceed();
		}
		delivery.thrown = null;
		ChainIndex index = new ChainIndex(invocation);
		try {
			return invocation.proceed();
		}
		catch (Throwable ex) {
			delivery.thrown = ex;
			delivery.guard.attemptFailed(ex);
			// The retry of Spring AMQP 4 proceeds without a clone
			index.rewind();
			throw ex;
		}
	}

	/** Take over a failure that must not use up the attempts of a retry. */
	boolean takesFromRetry(Throwable failure) {
		this.takenFromRetry = this.guard.settles(failure) && !isDecided(failure);
		if (this.takenFromRetry) {
			// A stateful retry marks a redelivery without an id, whose failure is fatal
			this.received.forEach((message) -> message.getMessageProperties().setFinalRetryForMessageWithNoId(false));
		}
		return this.takenFromRetry;
	}

	void deliver() throws Throwable {
		this.invocation.setUserAttribute(ATTRIBUTE, this);
		try (this.guard) {
			deliver(this.received);
		}
		finally {
			this.channels.release(this.channel);
		}
	}

	private void deliver(List<Message> messages) throws Throwable {
		List<Message> open = messages;
		Throwable failure;
		while ((failure = attempt(open)) != null) {
			int delivered = open.size();
			open = this.settlements.open(open);
			// A handler behind a retry expects only the messages that have exhausted it
			if ((this.ownHandler && !this.takenFromRetry) || isDecided(failure)) {
				if (this.ownHandler || !isKept(failure, open)) {
					this.guard.passOn(failure);
				}
				slowDown(failure, open);
				throw failure;
			}
			boolean hasRun = this.guard.hasRun();
			switch (open.isEmpty() ? Verdict.FAIL
					: this.guard.judge(failure, delivered, this.transacted && delivered > 1)) {
				case REPEAT -> {
					if (!this.guard.pause(failure, this.transacted) || !this.settlements.isOpen()) {
						if (this.mode.isAutoAck()) {
							this.guard.abandon(failure, "Use the acknowledge mode AUTO");
						}
						throw requeuing(failure, open);
					}
					if (this.transacted
							|| (!this.ownHandler && this.guard.shouldMakeWay() && this.settlements.canRequeue(open))) {
						if (!this.settlements.requeue(open, this.transacted) || this.transacted) {
							throw requeuing(failure, open);
						}
						return;
					}
				}
				case ACKNOWLEDGE -> {
					if (this.transacted && hasRun) {
						// An acknowledgment would commit what the duplicate has sent
						throw new AmqpRejectAndDontRequeueException(
								"The message is a duplicate: a 'once' method has already done its work. It is "
										+ "rejected, because an acknowledgment would commit what the listener has sent",
								true, failure);
					}
					this.settlements.acknowledge(open);
					return;
				}
				case SPLIT -> {
					this.guard.pauseBeforeSplit(failure);
					split(open);
					return;
				}
				case FAIL -> {
					slowDown(failure, open);
					// Under MANUAL, they would stay until the channel closes
					if (!open.isEmpty() && this.guard.claims(failure) && this.settlements.requeue(open, this.transacted)
							&& !this.transacted) {
						return;
					}
					throw failure;
				}
			}
		}
	}

	private void split(List<Message> messages) throws Throwable {
		RuntimeException inDoubt = null;
		for (Message message : messages) {
			try {
				deliver(List.of(message));
				this.settlements.done(message);
			}
			catch (RuntimeException ex) {
				if (isDecided(ex) || !this.guard.claims(ex)) {
					throw ex;
				}
				// The container may give up on the whole batch, so the others run first
				inDoubt = ex;
			}
		}
		if (inDoubt != null) {
			throw inDoubt;
		}
	}

	/** Call the listener, and return its exception. */
	private @Nullable Throwable attempt(List<Message> messages) throws IOException {
		Delivery delivery = this.guard.begin(List.of());
		this.takenFromRetry = false;
		// Spring AMQP itself rejects those of a batch that it cannot convert
		Object exposed = (this.mode.isManual() || this.batch)
				? this.channels.observe(this.channel, this.settlements.observer(delivery)) : this.channel;
		try {
			this.invocation.invocableClone(exposed, this.batch ? new ArrayList<>(messages) : messages.get(0)).proceed();
		}
		catch (Throwable ex) {
			this.guard.end(ex);
			if (!this.guard.isFromLock(ex)) {
				reportHiddenFailure();
			}
			return ex;
		}
		reportHiddenFailure();
		if (this.guard.end()) {
			this.settlements.acknowledge(messages);
		}
		return null;
	}

	private void reportHiddenFailure() {
		Throwable hidden = this.thrown;
		if (hidden != null) {
			this.guard.passOn(hidden);
		}
	}

	/** Return whether the application requeues a refused message, without a limit. */
	private boolean isKept(Throwable failure, List<Message> messages) {
		return this.guard.isRefusal(failure) && !this.mode.isManual() && this.settlements.canRequeue(messages)
				&& decision(failure).filter(ImmediateRequeueAmqpException.class::isInstance).isPresent();
	}

	/** The ordinary path may requeue a message for ever, which must not spin. */
	private void slowDown(Throwable failure, List<Message> messages) {
		if (this.guard.isFromLock(failure) && !isDecided(failure) && messages.stream()
			.anyMatch((message) -> Boolean.TRUE.equals(message.getMessageProperties().isRedelivered()))) {
			this.guard.pause(failure, false);
		}
	}

	/** Return whether the listener or its advice has said what becomes of the message. */
	private static boolean isDecided(Throwable failure) {
		return decision(failure).isPresent();
	}

	private static Optional<Throwable> decision(Throwable failure) {
		return ListenerGuard.causes(failure)
			.filter((cause) -> cause instanceof AmqpRejectAndDontRequeueException
					|| cause instanceof ImmediateRequeueAmqpException
					|| cause instanceof ImmediateAcknowledgeAmqpException)
			.findFirst();
	}

	/**
	 * Any other outer type restarts the consumer, which costs its messages a delivery.
	 */
	@SuppressWarnings("removal") // Spring Boot 3 lacks its successor
	private AmqpException requeuing(Throwable failure, List<Message> messages) {
		if (this.ownHandler) {
			this.guard.passOn(failure);
		}
		return new ListenerExecutionFailedException(
				"The listener could not acquire or keep its lock, so it "
						+ "asks the broker to deliver the message again",
				new ImmediateRequeueAmqpException(failure), messages.toArray(Message[]::new));
	}

}
