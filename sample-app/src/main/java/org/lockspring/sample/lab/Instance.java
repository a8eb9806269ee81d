package org.lockspring.sample.lab;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;

import org.lockspring.LockLostException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockOperations;
import org.lockspring.fencing.StaleFencingTokenException;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcClientAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.dao.DataAccessException;
import org.springframework.util.ReflectionUtils;

/**
 * An instance of an application that uses locks, in a process of its own. It runs the
 * {@link Tasks} that it reads from its standard input, and ends with it.
 */
@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, DataSourceAutoConfiguration.class,
		DataSourceTransactionManagerAutoConfiguration.class, JdbcClientAutoConfiguration.class,
		JdbcTemplateAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockAutoConfiguration.class,
		LockFencingAutoConfiguration.class, TransactionAutoConfiguration.class })
class Instance {

	/**
	 * Ends the pause of a task. Every other line consists of the number of callers, the
	 * name of a task, and its argument.
	 */
	static final String GO_ON = "go on";

	public static void main(String[] args) throws InterruptedException {
		CountDownLatch pause = new CountDownLatch(1);
		BlockingQueue<String> orders = new LinkedBlockingQueue<>();
		Thread reader = new Thread(() -> readOrders(pause, orders), "orders");
		reader.setDaemon(true);
		reader.start();
		Reporter reporter = new Reporter(args[0]);
		BeanFactory beans = new SpringApplicationBuilder(Instance.class, ReportingAccounts.class, Tasks.class)
			.web(WebApplicationType.NONE)
			.initializers((context) -> {
				context.getBeanFactory().registerSingleton("pause", pause);
				context.getBeanFactory().registerSingleton("reporter", reporter);
			})
			.run();
		Tasks tasks = beans.getBean(Tasks.class);
		connect(beans.getBean(LockOperations.class));
		reporter.report("progress", "An instance is ready");
		while (true) {
			String[] order = orders.take().split(" ", 3);
			int callers = Integer.parseInt(order[0]);
			Method method = Objects.requireNonNull(ReflectionUtils.findMethod(Tasks.class, order[1], String.class));
			ReflectionUtils.makeAccessible(method);
			Runnable task = () -> ReflectionUtils.invokeMethod(method, tasks, order[2]);
			if (callers > 1) {
				reporter.ignoreLocks();
				compete(callers, task, pause, (calls) -> reporter.reportThroughput(order[2], calls));
			}
			else {
				runUntilAccepted(task, reporter);
			}
		}
	}

	/**
	 * A ttl counts from before the request. On a busy machine, starting the store's
	 * client would use up the short ttl of the first lock.
	 */
	private static void connect(LockOperations locks) {
		try {
			locks.findHolder("any");
		}
		catch (LockUnavailableException ex) {
			// If the store stays unavailable, the first lock reports it as an event
		}
	}

	private static void readOrders(CountDownLatch pause, BlockingQueue<String> orders) {
		new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines().forEach((order) -> {
			if (order.equals(GO_ON)) {
				pause.countDown();
			}
			else {
				orders.add(order);
			}
		});
		// The laboratory has ended. An orderly exit would wait for a running task
		Runtime.getRuntime().halt(0);
	}

	/**
	 * Run a task, and run it again if it has written nothing because it had lost its
	 * lock.
	 */
	private static void runUntilAccepted(Runnable task, Reporter reporter) {
		while (true) {
			try {
				task.run();
				return;
			}
			catch (StaleFencingTokenException ex) {
				reporter.reportWrite("write-refused",
						"Refuses the write, because it knows the newer token " + ex.getNewest().value(),
						ex.getPresented());
			}
			catch (LockLostException ex) {
				reporter.reportWrite("write-refused", "Commits nothing, because the lock was lost", null);
			}
			catch (LockNotAcquiredException | LockUnavailableException ex) {
				return; // reported as an event of the lock
			}
			catch (DataAccessException ex) {
				reporter.report("busy", "Gives up: " + ex.getMessage());
				return;
			}
		}
	}

	/**
	 * Let several callers repeat a task until the pause ends.
	 */
	static void compete(int callers, Runnable task, CountDownLatch pause, LongConsumer callsPerSecond)
			throws InterruptedException {
		LongAdder calls = new LongAdder();
		for (int i = 0; i < callers; i++) {
			new Thread(() -> {
				while (pause.getCount() > 0) {
					try {
						task.run();
						calls.increment();
					}
					catch (LockNotAcquiredException | LockUnavailableException ex) {
						// A timeout on a busy machine must not remove the caller
					}
				}
			}, "caller-" + i).start();
		}
		long from = System.nanoTime();
		while (!pause.await(500, TimeUnit.MILLISECONDS)) {
			// On a busy machine, the wait takes longer
			long now = System.nanoTime();
			callsPerSecond.accept(Math.round(calls.sumThenReset() * 1e9 / (now - from)));
			from = now;
		}
	}

}
