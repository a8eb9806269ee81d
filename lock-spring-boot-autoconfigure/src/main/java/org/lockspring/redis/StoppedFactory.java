package org.lockspring.redis;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Reaches Redis after Spring has stopped the connection factory. That happens before any
 * bean is destroyed, and so before a bean can close its lease in {@code @PreDestroy}.
 */
final class StoppedFactory {

	private final RedisConnectionFactory connectionFactory;

	private volatile @Nullable ConfigurableApplicationContext context;

	/** Whether the factory only runs while this class needs it. */
	private volatile boolean restarted;

	StoppedFactory(RedisConnectionFactory connectionFactory) {
		this.connectionFactory = connectionFactory;
	}

	void setContext(ConfigurableApplicationContext context) {
		this.context = context;
	}

	/** Send a command. If the factory has stopped for good, it runs until the answer. */
	<T> CompletableFuture<T> send(Supplier<CompletableFuture<T>> command) {
		ConfigurableApplicationContext owner = this.context;
		// A context that is only stopped may start the factory again at any time
		if (owner == null || !owner.isClosed() || !(this.connectionFactory instanceof Lifecycle factory)
				|| (factory.isRunning() && !this.restarted)) {
			return command.get();
		}
		synchronized (this) {
			this.restarted = true;
			factory.start();
			try {
				CompletableFuture<T> answer = command.get();
				answer.handle((result, ex) -> true).join();
				return answer;
			}
			finally {
				factory.stop();
			}
		}
	}

}
