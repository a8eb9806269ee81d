package org.lockspring.outage;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import io.lettuce.core.SocketOptions.TcpUserTimeoutOptions;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.EpollProvider;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.LettuceClientOptionsBuilderCustomizer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * The manual's recipe for the application's silent connections. A relay acknowledges
 * packets, so it cannot trigger the timeout.
 */
@Tag("slow")
@UsesServer("redis")
class TcpUserTimeoutTests extends OutageFixture {

	@Test
	void socketsGetTheTimeoutAndKeepSpringBootsSettings() {
		assumeTrue(OS.LINUX.isCurrentOs() && System.getProperty("os.arch").equals("amd64"),
				"the tests have epoll only for this platform");
		ApplicationContext instance = start(List.of(Redis.class, Recipe.class, Sockets.class),
				"spring.data.redis.port=" + RedisServer.shared().port(), "spring.data.redis.connect-timeout=7s");
		assertThat(call(instance.getBean(LockTemplate.class))).isTrue();
		Channel shared = instance.getBean(Sockets.class).opened.element();
		assertThat(shared.config().getOption(EpollChannelOption.TCP_USER_TIMEOUT)).isEqualTo(10_000);
		assertThat(shared.config().getOption(ChannelOption.CONNECT_TIMEOUT_MILLIS)).isEqualTo(7_000);
	}

	/** As on a developer's laptop. */
	@Test
	void commandsWorkWithoutEpoll() {
		try (TestJvm program = TestJvm.start(
				(jar) -> !jar.matches("netty-transport-(native|classes)-(epoll|io_uring).*"), Recipe.class,
				"--spring.data.redis.port=" + RedisServer.shared().port())) {
			program.awaitEnd();
			assertThat(program.output()).contains("epoll: false, key: false");
		}
	}

	static class Recipe {

		public static void main(String[] args) {
			try (var context = new SpringApplicationBuilder(Redis.class, Recipe.class).web(WebApplicationType.NONE)
				.run(args)) {
				System.out.printf("epoll: %s, key: %s%n", EpollProvider.isAvailable(),
						context.getBean(StringRedisTemplate.class).hasKey("absent"));
			}
		}

		@Bean
		LettuceClientOptionsBuilderCustomizer dropSilentConnections() {
			var limit = TcpUserTimeoutOptions.builder()
				.enable(EpollProvider.isAvailable())
				.tcpUserTimeout(Duration.ofSeconds(10))
				.build();
			return (options) -> {
				var socket = options.build().getSocketOptions();
				options.socketOptions(socket.mutate().tcpUserTimeout(limit).build());
			};
		}

	}

	static class Sockets {

		final Queue<Channel> opened = new ConcurrentLinkedQueue<>();

		@Bean(destroyMethod = "shutdown")
		ClientResources resources() {
			return ClientResources.builder().nettyCustomizer(new NettyCustomizer() {

				@Override
				public void afterChannelInitialized(Channel channel) {
					Sockets.this.opened.add(channel);
				}

			}).build();
		}

	}

}
