package org.lockspring.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.lockspring.LockMode;
import org.lockspring.annotation.internal.method.LockedMethodHints;

import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;

/**
 * Runs a method of a Spring bean under a distributed lock, so that calls with the same
 * key exclude each other across all instances:
 *
 * <pre>
 * &#64;DistributedLock(key = "order:#{#id}", waitTime = "5s")
 * public void ship(long id) {
 * </pre>
 *
 * By default, a call that finds the lock busy throws
 * {@link org.lockspring.LockNotAcquiredException} at once. The lock is renewed while the
 * method runs, however long that takes.
 * <p>
 * A holder that pauses for longer than the {@link #ttl} loses its lock but keeps running.
 * To protect data from such a holder, choose {@link LockMode#CORRECTNESS}, which needs a
 * table. Read and write the data in the method's transaction:
 *
 * <pre>
 * &#64;Transactional
 * &#64;DistributedLock(key = "{'wallet:' + #from, 'wallet:' + #to}", mode = LockMode.CORRECTNESS, waitTime = "5s")
 * public void transfer(String from, String to, long amount) {
 * </pre>
 *
 * The lock is acquired before the method's transaction begins, and released after that
 * transaction has ended. If the caller already has a transaction, see
 * {@link #joinTransaction}.
 * <p>
 * A call on {@code this} bypasses the Spring bean and therefore the lock, unless
 * {@code lock.annotation.mode=aspectj}. Such a call, or another lock that cannot work,
 * stops the application at startup with
 * {@link org.lockspring.InvalidLockDefinitionException}.
 * <p>
 * The lock is held until the work ends, which may be after the method returns: until the
 * returned {@code CompletionStage} or {@code Future} is complete, the subscription to the
 * returned {@code Mono}, {@code Flux} or other reactive type ends, or the coroutine of a
 * suspending Kotlin function ends. A reactive method runs once for each subscription,
 * with a lock of its own, and signals a busy lock as an error. A {@code Future} that is
 * not a {@code CompletionStage} occupies a waiting thread.
 * <p>
 * On a type, the annotation applies to each public method. The most specific annotation
 * wins: target method, target class, interface method, interface. If the annotation is
 * repeated, the method acquires all of the locks or none, each with its own
 * {@link #waitTime} and {@link #onBusy}. By default, the lock is inside {@code @Async}
 * and {@code @Retryable}, but outside Spring Retry's {@code @Retryable}.
 *
 * @since 0.1.0
 */
@Documented
@Reflective(LockedMethodHints.class)
@Repeatable(DistributedLock.List.class)
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.METHOD, ElementType.TYPE })
public @interface DistributedLock {

	/**
	 * Alias for {@link #key}.
	 * @return the key
	 */
	@AliasFor("key")
	String value() default "";

	/**
	 * The key of the lock: calls with equal keys exclude each other. A text without
	 * {@code #} and quotes is the key itself ({@code nightly-report}), a text with
	 * <code>#{...}</code> is a template (<code>order:#{#id}</code>), and any other text
	 * is a SpEL expression ({@code 'order:' + #order.id}). <code>${...}</code> is
	 * resolved once, at startup.
	 * <p>
	 * Expressions can use the parameters, by the names in the annotated method or as
	 * {@code #p0} or {@code #a0}, and {@code #root.method}, {@code #root.methodName},
	 * {@code #root.target}, {@code #root.targetClass} and {@code #root.args}. They can
	 * call beans, as in {@code @tenants.current()}. Arguments and results are never
	 * evaluated. A collection or an array results in one lock for each element, and the
	 * method needs all of them. The order of these keys cannot cause a deadlock. Nested
	 * collections are flattened, as in
	 * <code>{#ids.!['product:' + #this], 'user:' + #user}</code>. A call without any key,
	 * a null or blank key, or a value without a stable text form, causes a
	 * {@link org.lockspring.LockKeyException}.
	 * <p>
	 * Plain text that names a parameter (<code>order:{id}</code>) is an error. With
	 * {@link #once}, so is a part that is blank in a call, unless the expression allows
	 * it: {@code (#region ?: '')}.
	 * @return the key, required
	 */
	@AliasFor("value")
	String key() default "";

	/**
	 * {@code EFFICIENCY} only locks. {@code CORRECTNESS} also issues a fencing token, so
	 * that the database rejects a stale holder's transaction.
	 * @return the mode, by default EFFICIENCY
	 */
	LockMode mode() default LockMode.EFFICIENCY;

	/**
	 * How long the lock outlives a crashed holder. The method may run longer, because the
	 * lock is {@linkplain #autoRenew renewed}. From 10 ms to 365 days: {@code 30s},
	 * {@code PT30S} or <code>${property}</code>. A number without a unit is an error.
	 * @return a duration, by default 30 s, unless the property {@code lock.ttl} sets
	 * another default
	 */
	String ttl() default "";

	/**
	 * How long to wait for a busy lock, up to 24 h. Zero tries once. By default, a
	 * blocking call that would fail waits for 5 s in an after-commit callback, and for up
	 * to a minute after a Kafka, RabbitMQ or JMS listener has committed. An
	 * {@code @Async} method without a result needs a wait time, or {@link OnBusy#SKIP}.
	 * @return a duration such as {@code 5s}, by default zero, unless the property
	 * {@code lock.wait-time} sets another default
	 */
	String waitTime() default "";

	/**
	 * How long to keep the lock, from its acquisition, even if the method ends earlier.
	 * At most an explicit {@link #ttl}; it raises the default one. The attempts of one
	 * {@code @Retryable} call share the lock, so that it does not block the retry.
	 * <p>
	 * A {@code @Scheduled} cron method runs each tick once without it. On etcd, ZooKeeper
	 * and Redlock, such a method needs {@link #once}, or a value above its wait time. An
	 * explicit {@code 0s} lets every instance run the tick.
	 * @return a duration, by default zero
	 */
	String minHold() default "";

	/**
	 * Whether to renew the lock while the method runs, for up to
	 * {@code lock.renewal.max-hold} if that is set. Without renewal, it expires after the
	 * ttl.
	 * @return whether to renew, by default {@code true}
	 */
	boolean autoRenew() default true;

	/**
	 * The number of calls that may run at once over all instances, 1 to 100. All methods
	 * with the same key must use the same number. More than 1 is only possible in
	 * EFFICIENCY, because a fencing token cannot protect several valid holders from each
	 * other.
	 * @return the number of permits, by default 1
	 */
	int permits() default 1;

	/**
	 * Whether this is a read lock, which any number of calls hold at once. An ordinary
	 * lock on the same key is the write lock. Only in EFFICIENCY, and on the backends
	 * {@code redis}, {@code jdbc} and {@code memory}.
	 * @return whether the lock is shared, by default {@code false}
	 * @see org.lockspring.LockRequest#withShared
	 */
	boolean shared() default false;

	/**
	 * Whether to throw an exception or to skip the method if the lock is still busy after
	 * the wait time, or if its {@link #once} work is already done.
	 * @return the reaction, by default an exception
	 */
	OnBusy onBusy() default OnBusy.THROW;

	/**
	 * The message for the end user if the lock is busy: a code of the application's
	 * {@code MessageSource}, or else the text itself. A web request is then answered with
	 * status 409 and a problem that has this detail, unless an exception handler of the
	 * application answers it. <code>${...}</code> is resolved once, at startup, and
	 * nothing else is evaluated.
	 * @return the message, by default none
	 * @see org.lockspring.LockNotAcquiredException#getBusyMessage()
	 */
	String busyMessage() default "";

	/**
	 * Runs the method only once for each key and period, across all instances. The period
	 * is {@code forever}, a duration in whole seconds such as {@code 1d}, or a cron
	 * expression, each tick of which begins a period. Periods of a duration count from
	 * 1970 in UTC. A cron expression has the time zone of {@code @Scheduled} on the same
	 * method, or else that of the JVM. {@code -} disables the method: it is skipped with
	 * SKIP, and otherwise throws an exception. A duration is an error on an unscheduled
	 * method whose key has arguments, because a repeated call may fall into the next
	 * period.
	 * <p>
	 * The transaction of the method also records that the work is done, so that exactly
	 * one run commits. A run that fails or crashes is repeated by the next caller. A
	 * method that declares {@code NOT_SUPPORTED} or {@code NEVER} commits its steps
	 * itself, and runs at least once, but never again after a recorded success.
	 * <p>
	 * {@link #onBusy} applies to later callers too: they receive a
	 * {@link org.lockspring.WorkAlreadyDoneException}, or skip the method. SKIP also
	 * skips it while another caller still does the work, which may fail. Under an HTTP
	 * request or a message, a method without {@code @Scheduled} therefore waits for that
	 * caller, and then fails as busy. A Kafka, RabbitMQ, JMS or after-commit listener
	 * needs no SKIP: a duplicate of committed work is acknowledged.
	 * <p>
	 * The database's clock determines the period, which the method finds in
	 * {@link org.lockspring.once.CurrentRun}. Work never begins before its tick. Clocks
	 * differ, so a call that comes shortly before a tick waits for it, a minute at most.
	 * After a change of the schedule, an earlier run counts for one of the new periods:
	 * that of the same calendar day or month.
	 * <p>
	 * Requires {@code mode = CORRECTNESS}, a database, and a method that returns when its
	 * work has ended. Not available for several locks of one method.
	 * @return the period, by default none: the work is done whenever the lock is free
	 */
	String once() default "";

	/**
	 * Whether work that is done {@link #once} is repeated after a failure or a crash.
	 * This decides what happens to effects outside the database, for example to an email:
	 * {@code true} means at least once, and {@code false} at most once, because the run
	 * is then recorded before the method begins.
	 * @return whether to repeat it, by default {@code true}
	 */
	boolean repeatFailed() default true;

	/**
	 * Whether a newly deployed periodic {@link #once} job waits for its next tick.
	 * Otherwise, the first call does the work of the current period, although its tick
	 * was before the deployment. The database remembers when an instance with this key
	 * has first started. Has no effect on a key that has runs already.
	 * @return whether to leave out the first period, by default {@code false}
	 */
	boolean fromNextTick() default false;

	/**
	 * Whether the lock joins a transaction that the caller has open. That transaction
	 * then stores the fencing token. The lock is released after its commit or rollback,
	 * even if the method has a transaction of its own.
	 * <p>
	 * With {@code false}, the call behaves as if its caller had no transaction. Spring
	 * suspends the caller's transaction, the lock is acquired, the method's own
	 * transaction commits, and the lock is released. The lock therefore does not protect
	 * what the caller does later, and the caller's rollback does not undo the method. The
	 * caller keeps its connection while it waits, and the method needs a second one. A
	 * key that the caller holds is still re-entered. A transaction of another manager is
	 * not suspended, so the method's writes to that manager's database join it, and are
	 * not fenced.
	 * <p>
	 * {@code false} requires {@code @Transactional(propagation = REQUIRES_NEW)}, and must
	 * be set on all locks of the method. Startup fails for a reactive or suspending
	 * method, with AspectJ weaving, and beside {@link LeaderOnly},
	 * {@link RequiresFencingToken} or {@link RejectDuplicates}.
	 * @return whether to join, by default {@code true}
	 * @since 0.1.0
	 */
	boolean joinTransaction() default true;

	/**
	 * Holds several {@link DistributedLock}s of one method or type.
	 */
	@Documented
	@Reflective(LockedMethodHints.class)
	@Retention(RetentionPolicy.RUNTIME)
	@Target({ ElementType.METHOD, ElementType.TYPE })
	@interface List {

		/**
		 * Return the declarations.
		 * @return the declarations
		 */
		DistributedLock[] value();

	}

}
