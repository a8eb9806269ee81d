package org.lockspring.testing;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** Serves one locked request, and so loads the classes for the {@link ClassArchive}. */
@RestController
@EnableAutoConfiguration
class TypicalApplication {

	public static void main(String[] arguments) {
		try (RedisServer redis = RedisServer.start();
				ConfigurableApplicationContext context = SpringApplication.run(TypicalApplication.class,
						"--spring.application.name=typical", "--server.address=127.0.0.1", "--server.port=0",
						"--spring.docker.compose.enabled=false", "--spring.data.redis.port=" + redis.port(),
						"--spring.datasource.url=jdbc:h2:mem:typical", "--lock.tables.initialize=always")) {
			RestClient.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port"))
				.get()
				.uri("/job")
				.retrieve()
				.toBodilessEntity();
		}
	}

	@GetMapping("/job")
	@DistributedLock(key = "job", mode = LockMode.CORRECTNESS)
	@Transactional
	public String job() {
		return "done";
	}

}
