package org.lockspring.upgrade;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import javax.sql.DataSource;

import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Applications whose around advice sees a refused call. Each has its own user and schema
 * in PostgreSQL.
 */
final class AspectProgram {

	private final List<String> events = new ArrayList<>();

	private final String user = "shop_" + UUID.randomUUID().toString().replace("-", "");

	private final CompletableFuture<Void> release = new CompletableFuture<>();

	private CompletableFuture<Void> rival = CompletableFuture.completedFuture(null);

	private final Kind kind;

	private final Database database;

	private final boolean skips;

	private final JdbcTemplate admin;

	private final DataSource dataSource;

	/** The name is a {@link Kind}, a {@link Database} and an {@link OnBusy}. */
	private AspectProgram(String url, String name) {
		String[] words = name.split(" +", 3);
		this.kind = Kind.valueOf(words[0]);
		this.database = Database.valueOf(words[1]);
		this.skips = OnBusy.valueOf(words[2]) == OnBusy.SKIP;
		this.admin = new JdbcTemplate(new DriverManagerDataSource(url, "postgres", ""));
		DataSource plain = new DriverManagerDataSource(url, this.user, "");
		this.dataSource = (this.database == Database.PROXIED) ? ProxyDataSourceBuilder.create(plain).build() : plain;
	}

	/** The arguments are a JDBC URL and the names of programs. */
	public static void main(String[] arguments) {
		for (String name : List.of(arguments).subList(1, arguments.length)) {
			System.out.printf("SEEN %s | %s | %s%n", name,
					new AspectProgram(arguments[0], name).run("lock.annotation.unwind-aspects=true"),
					new AspectProgram(arguments[0], name).run());
		}
		System.out.println("ALL RAN");
	}

	/** Return what the aspect has done, and what each call has returned or thrown. */
	private String run(String... properties) {
		administer("CREATE USER {user}; CREATE SCHEMA AUTHORIZATION {user}; CREATE SCHEMA other");
		try {
			new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class,
						DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
						LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
						LockFencingAutoConfiguration.class))
				.withPropertyValues("lock.namespace=shop", "lock.ttl=10m", "lock.efficiency.backend=memory",
						"lock.correctness.backend=" + ((this.database == Database.BUSY) ? "transaction" : "jdbc"),
						"lock.tables.initialize=always", "lock.intended.shared-once-key=*")
				.withPropertyValues(properties)
				.withBean(DataSource.class, () -> this.dataSource)
				.withBean(Advice.class, Advice::new)
				.withBean(Orders.class)
				.run(this::callTwice);
		}
		finally {
			administer("DROP SCHEMA {user}, other CASCADE");
		}
		return String.join(" ", this.events);
	}

	private void administer(String sql) {
		this.admin.execute(sql.replace("{user}", this.user));
	}

	private void callTwice(ApplicationContext context) {
		administer(this.database.sql);
		Orders orders = context.getBean(Orders.class);
		Supplier<String> order = this.skips ? orders::placeOrSkip : orders::place;
		if (this.database == Database.BUSY) {
			occupy(context.getBean(LockTemplate.class));
		}
		for (int call = 0; call < 2; call++) {
			try {
				this.events.add((this.kind == Kind.TENANT)
						? context.getBean(TransactionTemplate.class).execute((status) -> order.get()) : order.get());
			}
			catch (RuntimeException ex) {
				this.events.add(ex.getClass().getSimpleName().replace("Exception", "!"));
			}
			vacate();
		}
	}

	private void occupy(LockTemplate locks) {
		CompletableFuture<Void> held = new CompletableFuture<>();
		this.rival = CompletableFuture
			.runAsync(() -> locks.execute(LockRequest.of("order").withMode(LockMode.CORRECTNESS), (lease) -> {
				held.complete(null);
				return this.release.join();
			}), new SimpleAsyncTaskExecutor());
		CompletableFuture.anyOf(held, this.rival).join();
	}

	private void vacate() {
		this.release.complete(null);
		this.rival.join();
	}

	private Object advise(ProceedingJoinPoint method) throws Throwable {
		boolean repeated = this.events.contains("placed");
		return switch (this.kind) {
			case RECEIPT -> repeated ? "receipt" : method.proceed();
			case DENY -> {
				if (repeated) {
					throw new SecurityException("The second caller is unauthorized");
				}
				yield method.proceed();
			}
			case TENANT -> {
				new JdbcTemplate(this.dataSource).execute("SET LOCAL app.tenant = 'north'");
				yield method.proceed();
			}
			case ALARM -> {
				try {
					yield method.proceed();
				}
				catch (Exception ex) {
					this.events.add("alarm");
					throw ex;
				}
			}
			case RETRY -> {
				try {
					yield method.proceed();
				}
				catch (Exception ex) {
					vacate();
					yield method.proceed();
				}
			}
			case MAIL -> {
				Object result = method.proceed();
				this.events.add("mail");
				yield result;
			}
			case READ -> method.proceed().toString();
		};
	}

	private enum Kind {

		RECEIPT, DENY, TENANT, ALARM, RETRY, MAIL, READ

	}

	private enum Database {

		PLAIN(""), PROXIED(""),

		/** A rival has the {@code transaction} lock during the first attempt. */
		BUSY(""),

		POLICY("""
				ALTER TABLE {user}.lock_run ADD tenant TEXT, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
				ALTER TABLE {user}.lock_run ALTER tenant SET DEFAULT current_setting('app.tenant');
				CREATE POLICY own ON {user}.lock_run USING (tenant = current_setting('app.tenant'))"""),

		SCHEMAS("""
				CREATE TABLE other.lock_run (LIKE {user}.lock_run);
				GRANT ALL ON SCHEMA other TO {user}; GRANT ALL ON other.lock_run TO {user}"""),

		/** Another service has the table, and the user has no rights on it. */
		NEIGHBOR("CREATE TABLE other.lock_run (LIKE {user}.lock_run)");

		private final String sql;

		Database(String sql) {
			this.sql = sql;
		}

	}

	@Aspect
	class Advice {

		@Around("execution(* org.lockspring.upgrade.AspectProgram.Orders.place*())")
		Object around(ProceedingJoinPoint method) throws Throwable {
			return advise(method);
		}

	}

	static class Orders {

		@DistributedLock(key = "order", mode = LockMode.CORRECTNESS, once = "forever")
		public String place() {
			return "placed";
		}

		@DistributedLock(key = "order", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public String placeOrSkip() {
			return "placed";
		}

	}

}
