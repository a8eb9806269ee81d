package org.lockspring.messaging.internal.jms;

import java.util.List;
import java.util.stream.Stream;

import jakarta.jms.BytesMessage;
import jakarta.jms.JMSException;
import jakarta.jms.MapMessage;
import jakarta.jms.Message;
import jakarta.jms.MessageListener;
import jakarta.jms.ObjectMessage;
import jakarta.jms.QueueSession;
import jakarta.jms.Session;
import jakarta.jms.StreamMessage;
import jakarta.jms.TextMessage;
import jakarta.jms.TopicSession;
import org.lockspring.internal.PrivateMember;
import org.lockspring.messaging.internal.ContainerGuard;
import org.lockspring.messaging.internal.ListenerGuard;
import org.lockspring.messaging.internal.ListenerGuards;
import org.lockspring.messaging.internal.Verdict;

import org.springframework.jms.JmsException;
import org.springframework.jms.listener.AbstractMessageListenerContainer;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.jms.listener.SessionAwareMessageListener;
import org.springframework.jms.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.messaging.handler.HandlerMethod;

/**
 * Calls a listener until the verdict on its message is final. A refused message stays
 * with the consumer, because a broker dead-letters one after a few quick redeliveries.
 */
public final class GuardedJmsListener implements SessionAwareMessageListener<Message> {

	private static final List<Class<?>> SESSIONS = List.of(QueueSession.class, TopicSession.class, Session.class);

	private static final List<Class<?>> MESSAGES_AND_SESSIONS = Stream
		.concat(Stream.of(TextMessage.class, BytesMessage.class, MapMessage.class, ObjectMessage.class,
				StreamMessage.class, Message.class), SESSIONS.stream())
		.toList();

	private final SessionAwareMessageListener<Message> listener;

	private final AbstractMessageListenerContainer container;

	private final ContainerGuard guard;

	/** Nobody sees what it does with a session that it receives as an argument. */
	private final boolean takesSession;

	@SuppressWarnings("unchecked")
	private GuardedJmsListener(AbstractMessageListenerContainer container, Object listener, ListenerGuards guards) {
		this.listener = (listener instanceof SessionAwareMessageListener<?> aware)
				? (SessionAwareMessageListener<Message>) aware
				: (message, session) -> ((MessageListener) listener).onMessage(message);
		this.container = container;
		this.guard = guards.create(String.valueOf(
				(container.getDestinationName() != null) ? container.getDestinationName() : container.getDestination()),
				JmsException.class, container::isRunning);
		this.takesSession = (listener instanceof MessagingMessageListenerAdapter)
				? PrivateMember.JMS_METHOD.get(listener)
					.map((method) -> Stream.of(((HandlerMethod) method).getMethod().getParameterTypes())
						.anyMatch(Session.class::isAssignableFrom))
					.orElse(true)
				: listener instanceof SessionAwareMessageListener;
	}

	/** Guard a container. Its error handler cannot decide about a message. */
	public static void addTo(AbstractMessageListenerContainer container, ListenerGuards guards) {
		Object listener = container.getMessageListener();
		if (listener != null) {
			container.setMessageListener(new GuardedJmsListener(container, listener, guards));
		}
	}

	@Override
	public void onMessage(Message message, Session session) throws JMSException {
		// Without its cache, a container has a new session for each message
		boolean uncached = this.container instanceof DefaultMessageListenerContainer polling
				&& polling.getCacheLevel() < DefaultMessageListenerContainer.CACHE_SESSION;
		try (ListenerGuard guard = this.guard.open(uncached ? this.container : session)) {
			deliver(message, session, guard);
		}
	}

	private void deliver(Message message, Session session, ListenerGuard guard) throws JMSException {
		boolean transacted = session.getTransacted();
		boolean manual = !transacted && session.getAcknowledgeMode() != Session.AUTO_ACKNOWLEDGE
				&& session.getAcknowledgeMode() != Session.DUPS_OK_ACKNOWLEDGE;
		while (true) {
			SessionUse use = new SessionUse(this.container.getConnectionFactory(), session);
			guard.begin(manual ? MESSAGES_AND_SESSIONS : transacted ? SESSIONS : List.of());
			try (use) {
				this.listener.onMessage(message, session);
				if (guard.end() && manual) {
					message.acknowledge();
				}
				return;
			}
			catch (JMSException | RuntimeException | Error ex) {
				guard.end(ex);
				boolean mustRollBack = guard.claims(ex) && (use.isPossible() || (this.takesSession && transacted));
				Verdict verdict = guard.judge(ex, 1, mustRollBack);
				if (verdict == Verdict.ACKNOWLEDGE) {
					if (manual) {
						message.acknowledge();
					}
					return;
				}
				boolean repeats = verdict == Verdict.REPEAT;
				boolean stopped = guard.claims(ex) && !guard.pause(ex, repeats && mustRollBack);
				if (!repeats || mustRollBack) {
					throw ex;
				}
				if (stopped) {
					if (!manual && !transacted) {
						guard.abandon(ex, "Use a transacted session");
					}
					throw ex;
				}
				rewind(message);
			}
		}
	}

	private static void rewind(Message message) throws JMSException {
		if (message instanceof BytesMessage bytes) {
			bytes.reset();
		}
		else if (message instanceof StreamMessage stream) {
			stream.reset();
		}
	}

}
