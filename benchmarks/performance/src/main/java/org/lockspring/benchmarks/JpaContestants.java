package org.lockspring.benchmarks;

import java.util.function.Function;
import java.util.function.LongConsumer;

import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The ways to protect the entity of a {@link JpaJob}, for each of its two requests. Those
 * that the targets compare are adjacent.
 */
enum JpaContestants implements JobContestant {

	EFFICIENCY("EFFICIENCY, annotation", LockingJpaApplication.class,
			(context) -> context.getBean(JpaAccounts.class)::depositEfficiently),

	REDISSON("Redisson RLock", JpaApplication.class, JpaContestants::redisson),

	CORRECTNESS("CORRECTNESS, annotation", LockingJpaApplication.class,
			(context) -> context.getBean(JpaAccounts.class)::depositCorrectly),

	EFFICIENCY_PAGE(EFFICIENCY),

	REDISSON_PAGE(REDISSON),

	CORRECTNESS_PAGE(CORRECTNESS);

	private final String title;

	private final Class<?> application;

	@SuppressWarnings("ImmutableEnumChecker") // the functions have no state
	private final Function<ApplicationContext, LongConsumer> handler;

	JpaContestants(String title, Class<?> application, Function<ApplicationContext, LongConsumer> handler) {
		this.title = title;
		this.application = application;
		this.handler = handler;
	}

	/** The same contestant in a request that first reads a page, outside the lock. */
	JpaContestants(JpaContestants plain) {
		this(plain.title + ", after a page of " + JpaOnMySql.USERS + " users", plain.application,
				(context) -> afterPage(context.getBean(Users.class), plain.handler.apply(context)));
	}

	@Override
	public String title() {
		return this.title;
	}

	@Override
	public ConfigurableApplicationContext start(String name, int port, String url) {
		return JobContestant.application(this.application, name, port, url)
			// The settings of the README
			.properties("lock.namespace=" + name, "lock.efficiency.backend=redis", "lock.correctness.backend=redis",
					"lock.tables.initialize=always")
			.run();
	}

	@Override
	public LongConsumer job(ApplicationContext context) {
		return context.getBean(OpenInView.class).around(this.handler.apply(context));
	}

	private static LongConsumer redisson(ApplicationContext context) {
		JpaAccounts accounts = context.getBean(JpaAccounts.class);
		Redisson redisson = context.getBean(Redisson.class);
		return (id) -> redisson.locked("account:" + id, () -> accounts.deposit(id));
	}

	private static LongConsumer afterPage(Users users, LongConsumer locked) {
		return (id) -> {
			Contestant.require(users.page().size() == JpaOnMySql.USERS, "The page is incomplete");
			locked.accept(id);
		};
	}

}
