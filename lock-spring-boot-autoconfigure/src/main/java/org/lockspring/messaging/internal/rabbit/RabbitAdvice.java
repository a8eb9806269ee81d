package org.lockspring.messaging.internal.rabbit;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;
import org.lockspring.messaging.internal.ContainerGuard;
import org.lockspring.messaging.internal.ListenerGuards;

import org.springframework.amqp.AmqpException;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * The outermost advice of a container, so that the application's own sees each failure
 * first. By default, Spring AMQP requeues a failed message at once, and without a limit.
 */
public final class RabbitAdvice implements MethodInterceptor {

	private final AbstractMessageListenerContainer container;

	private final ContainerGuard guard;

	private final boolean ownHandler;

	private final ObservedChannels channels = new ObservedChannels();

	private RabbitAdvice(AbstractMessageListenerContainer container, ListenerGuards guards) {
		this.container = container;
		this.guard = guards.create(String.join(", ", container.getQueueNames()), AmqpException.class,
				container::isActive);
		this.ownHandler = PrivateMember.RABBIT_ERROR_HANDLER.get(container).filter(RabbitAdvice::isDefault).isEmpty();
	}

	/** Guard a container before its start. */
	public static void addTo(AbstractMessageListenerContainer container, ListenerGuards guards) {
		PrivateMember.RABBIT_ADVICE.get(container).filter((own) -> !container.isRunning()).ifPresent((own) -> {
			List<Advice> chain = new ArrayList<>(Stream.of((Advice[]) own).map(RetryBypass::around).toList());
			if (!chain.isEmpty()) {
				chain.add((MethodInterceptor) RabbitDelivery::reachListener);
			}
			chain.add(0, new RabbitAdvice(container, guards));
			container.setAdviceChain(chain.toArray(Advice[]::new));
			// The container applies its advice when it starts after a shutdown
			container.shutdown();
		});
	}

	/**
	 * No method tells who has created a handler, whose package depends on the version.
	 */
	private static boolean isDefault(Object handler) {
		Object standard = PrivateMember.RABBIT_ERROR_HANDLER.get(new SimpleMessageListenerContainer()).orElseThrow();
		// One that cannot be examined is reported as the application's own
		return handler.getClass() == standard.getClass() && strategy(handler).isPresent()
				&& strategy(handler).equals(strategy(standard));
	}

	private static Optional<Class<?>> strategy(Object handler) {
		return PrivateMember.RABBIT_EXCEPTION_STRATEGY.get(handler).map(Object::getClass);
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		new RabbitDelivery((ProxyMethodInvocation) invocation, this.container, this.guard, this.ownHandler,
				this.channels)
			.deliver();
		return null;
	}

}
