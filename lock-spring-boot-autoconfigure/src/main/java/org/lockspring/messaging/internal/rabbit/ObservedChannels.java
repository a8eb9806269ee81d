package org.lockspring.messaging.internal.rabbit;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import com.rabbitmq.client.Channel;
import org.jspecify.annotations.Nullable;
import org.lockspring.messaging.internal.StandIn;

import org.springframework.amqp.rabbit.connection.ChannelProxy;

/**
 * The stand-ins for the channels of a container. Each channel keeps its own, because
 * listeners synchronize on it. Thread-safe.
 */
final class ObservedChannels {

	private final Map<Channel, Observed> channels = new ConcurrentHashMap<>();

	/** Return the stand-in for a channel, whose calls go to an observer from now on. */
	Object observe(Channel channel, StandIn.Observer observer) {
		if (!this.channels.containsKey(channel)) {
			this.channels.keySet().removeIf((known) -> !known.isOpen());
		}
		Observed observed = this.channels.computeIfAbsent(channel, Observed::new);
		observed.observer = observer;
		return observed.standIn;
	}

	/** Let go of a channel's observer, and of its messages. */
	void release(Channel channel) {
		Observed observed = this.channels.get(channel);
		if (observed != null) {
			observed.observer = null;
		}
	}

	private static final class Observed {

		private final Object standIn;

		private volatile StandIn.@Nullable Observer observer;

		Observed(Channel channel) {
			this.standIn = StandIn.of(channel, (channel instanceof ChannelProxy) ? ChannelProxy.class : Channel.class,
					(method, arguments, call) -> {
						StandIn.Observer current = this.observer;
						return (current != null) ? current.call(method, arguments, call) : call.proceed();
					});
		}

	}

}
