package org.lockspring.benchmarks;

import java.util.function.Function;
import java.util.function.LongConsumer;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.transaction.LockedTransactionTemplate;

import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * The ways to protect the row of a whole job. Those that the targets compare are
 * adjacent, so they take their turns one after the other.
 */
enum JobContestants implements JobContestant {

	FOR_UPDATE("SELECT ... FOR UPDATE, no lock", AccountApplication.class,
			(context) -> context.getBean(Accounts.class)::depositForUpdate),

	ADVISORY("pg_advisory_xact_lock by hand", AccountApplication.class,
			(context) -> context.getBean(Accounts.class)::depositWithAdvisoryLock),

	TRANSACTION("CORRECTNESS, backend transaction", LockingAccountApplication.class, JobContestants::annotation,
			"lock.correctness.backend=transaction"),

	JDBC("CORRECTNESS, backend jdbc", LockingAccountApplication.class, JobContestants::annotation,
			"lock.correctness.backend=jdbc"),

	REDISSON_FENCED("Redisson RFencedLock, claim by hand", AccountApplication.class, JobContestants::redissonFenced),

	REDISSON("Redisson RLock", AccountApplication.class, JobContestants::redisson),

	CORRECTNESS("CORRECTNESS, annotation", LockingAccountApplication.class, JobContestants::annotation),

	LOCKED_TRANSACTION("CORRECTNESS, LockedTransactionTemplate", LockingAccountApplication.class,
			JobContestants::lockedTransaction),

	WITHOUT_TAKEOVERS("CORRECTNESS, annotation, without takeovers", LockingAccountApplication.class,
			JobContestants::annotation, "lock.fencing.jdbc.terminate-stale-transactions=false"),

	CORRECTNESS_TEMPLATE("CORRECTNESS, LockTemplate", LockingAccountApplication.class, JobContestants::template),

	EFFICIENCY("EFFICIENCY, annotation", LockingAccountApplication.class,
			(context) -> context.getBean(Accounts.class)::depositEfficiently);

	private final String title;

	private final Class<?> application;

	private final Function<ApplicationContext, LongConsumer> job;

	private final String[] properties;

	JobContestants(String title, Class<?> application, Function<ApplicationContext, LongConsumer> job,
			String... properties) {
		this.title = title;
		this.application = application;
		this.job = job;
		this.properties = properties;
	}

	@Override
	public String title() {
		return this.title;
	}

	@Override
	public boolean hasWaiters() {
		return this == TRANSACTION || this == JDBC || this == CORRECTNESS;
	}

	@Override
	public ConfigurableApplicationContext start(String name, int port, String url) {
		return JobContestant.application(this.application, name, port, url)
			.properties("lock.efficiency.backend=redis", "lock.tables.initialize=always")
			// Both modes have methods for the same keys, but a contestant uses only one
			.properties("lock.intended.key-in-two-stores=*")
			.properties(this.properties)
			.run();
	}

	@Override
	public LongConsumer job(ApplicationContext context) {
		return this.job.apply(context);
	}

	private static LongConsumer annotation(ApplicationContext context) {
		return context.getBean(Accounts.class)::depositCorrectly;
	}

	private static LongConsumer redisson(ApplicationContext context) {
		Accounts accounts = context.getBean(Accounts.class);
		Redisson redisson = context.getBean(Redisson.class);
		return (id) -> redisson.locked("account:" + id, () -> accounts.deposit(id));
	}

	private static LongConsumer redissonFenced(ApplicationContext context) {
		Accounts accounts = context.getBean(Accounts.class);
		Redisson redisson = context.getBean(Redisson.class);
		return (id) -> redisson.fenced("fenced:" + id, (token) -> accounts.depositWithClaim(id, token));
	}

	private static LongConsumer template(ApplicationContext context) {
		Accounts accounts = context.getBean(Accounts.class);
		LockTemplate template = context.getBean(LockTemplate.class);
		return (id) -> template.execute(request(id), (lease) -> {
			accounts.deposit(id);
			return null;
		});
	}

	private static LongConsumer lockedTransaction(ApplicationContext context) {
		Accounts accounts = context.getBean(Accounts.class);
		LockedTransactionTemplate template = new LockedTransactionTemplate(context.getBean(LockTemplate.class),
				context.getBean(PlatformTransactionManager.class));
		return (id) -> template.execute(request(id), (status) -> {
			accounts.depositInOpenTransaction(id);
			return null;
		});
	}

	private static LockRequest request(long id) {
		return LockRequest.of("account:" + id).withMode(LockMode.CORRECTNESS);
	}

}
