package org.lockspring.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.lockspring.LockMode;
import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;

/**
 * Runs a method only on the instance that leads. On any other instance, the method
 * returns without running: with an empty {@code Optional}, or with {@code null}.
 * <p>
 * The instances elect a leader for each name.
 * {@link org.lockspring.leader.LeaderElection} describes what the leader can rely on. An
 * election has the ttl {@code lock.ttl}, 30 seconds by default. To choose another ttl,
 * declare a {@code LeaderElection} bean for the name.
 * <p>
 * At startup, a call waits until the first election is decided. The wait ends at the
 * latest {@code lock.leader.first-election-timeout} (10 seconds by default) after the
 * start of the election. A call during the creation of the beans, for example from
 * {@code @PostConstruct}, is too early: it fails with an {@link IllegalStateException},
 * or is skipped if the election is a declared bean.
 * <p>
 * If all methods of an election are {@code @Scheduled}, an instance that schedules none
 * of them is a candidate only during a call and for five seconds afterwards. That
 * instance is a permanent candidate if it has a listener for the election, injects the
 * election, or sets {@code lock.leader.participation=always}.
 * <p>
 * The method must do its work before it returns. Several threads of the leader can run it
 * at the same time: add {@link DistributedLock} to prevent that. As with that annotation,
 * a call on {@code this} bypasses the check, and a definition that cannot work stops the
 * application at startup.
 *
 * @since 0.1.0
 */
@DistributedLock(waitTime = "0s", onBusy = OnBusy.SKIP)
@Documented
@Reflective
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LeaderOnly {

	/**
	 * The name of the election, a plain text. <code>${...}</code> is resolved once, at
	 * startup.
	 * @return the name, required
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "key")
	String value();

	/**
	 * The consequence of two leaders at once. In {@link LockMode#CORRECTNESS}, the leader
	 * has a fencing token, and the database refuses the transactions of an earlier one.
	 * The strictest mode among all methods with the same name applies. If the application
	 * declares a {@code LeaderElection} bean for the name, the mode of that bean applies
	 * instead, and a method that asks for a stricter mode stops the application at
	 * startup.
	 * @return the mode, by default EFFICIENCY
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "mode")
	LockMode mode() default LockMode.EFFICIENCY;

	/**
	 * Whether the thread that runs the method is interrupted when the leadership ends.
	 * @return whether to interrupt, by default {@code false}
	 */
	boolean interrupt() default false;

}
