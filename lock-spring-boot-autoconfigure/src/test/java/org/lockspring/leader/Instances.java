package org.lockspring.leader;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Applications that share a store and a journal. A mistake stops them. */
final class Instances implements AutoCloseable {

	final Journal journal = new Journal();

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final List<ConfigurableApplicationContext> started = new ArrayList<>();

	ConfigurableApplicationContext start(Class<?>... beans) {
		return start("", beans);
	}

	/** Start an instance with properties, which are separated by spaces. */
	ConfigurableApplicationContext start(String properties, Class<?>... beans) {
		SpringApplication application = new SpringApplication(Base.class);
		application.addPrimarySources(List.of(beans));
		application.setWebApplicationType(WebApplicationType.NONE);
		application.setBannerMode(Banner.Mode.OFF);
		application.setRegisterShutdownHook(false);
		application.addInitializers((GenericApplicationContext context) -> {
			context.registerBean(MemoryLockBackend.class, () -> this.store);
			context.registerBean(Journal.class, () -> this.journal);
		});
		// A call that waits for the timeout makes its test hang
		List<String> all = new ArrayList<>(
				List.of(LongTtl.PROPERTY, "lock.on-mistake=fail", "lock.leader.first-election-timeout=1h"));
		for (String property : properties.split(" ", -1)) {
			all.removeIf(
					(known) -> !property.isEmpty() && known.startsWith(property.substring(0, property.indexOf('='))));
			all.add(property);
		}
		ConfigurableApplicationContext context = application
			.run(all.stream().filter((each) -> !each.isEmpty()).map((each) -> "--" + each).toArray(String[]::new));
		this.started.add(context);
		return context;
	}

	static LeaderElection election(ConfigurableApplicationContext context, String name) {
		return context.getBeanProvider(LeaderElection.class)
			.stream()
			.filter((election) -> election.getName().equals(name))
			.findFirst()
			.orElseThrow();
	}

	@Override
	public void close() {
		this.started.forEach(ConfigurableApplicationContext::close);
	}

	/** What has happened, in order. */
	static final class Journal {

		final List<String> entries = new CopyOnWriteArrayList<>();

		void add(String entry) {
			this.entries.add(entry);
		}

	}

	@ImportAutoConfiguration({ AopAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class })
	static class Base {

	}

	@EnableScheduling
	static class Scheduling {

	}

}
