package org.lockspring.annotation;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;

import org.aspectj.lang.Aspects;
import org.aspectj.lang.NoAspectBoundException;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Pointcut;
import org.aspectj.lang.reflect.MethodSignature;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.springframework.aop.framework.ReflectiveMethodInvocation;

/**
 * Acquires the locks of {@link DistributedLock} methods that AspectJ wove at load time or
 * compile time. Unlike a proxy, it also locks calls on {@code this}, final, private and
 * static methods, and objects that Spring does not manage.
 * <p>
 * Set {@code lock.annotation.mode=aspectj} and list this aspect in your own
 * {@code META-INF/aop.xml}. The library contains no such file, because every weaver would
 * apply it, also in applications that use proxies, and could not know which classes to
 * include.
 * <p>
 * The aspect applies to annotated methods, and to public methods of annotated types and
 * their subtypes. An annotation that is itself annotated works too, one level deep.
 * Whether the weaver finds an annotation on an interface method or an overridden method
 * depends on the weaver. If it misses one, the application stops at startup.
 * <p>
 * The aspect serves one class loader, and the application context in it that was started
 * last. Without a running context, a woven method throws {@link IllegalStateException}
 * and does not run.
 *
 * @since 0.1.0
 */
@Aspect
public class DistributedLockAspect {

	// A weaver does not resolve imports
	private static final String LOCKED = "@(org.lockspring.annotation.DistributedLock "
			+ "|| org.lockspring.annotation.DistributedLock.List || org.lockspring.annotation.DistributedLocks)";

	private volatile @Nullable LockInterceptor interceptor;

	/** Create an aspect. The weaver does so. */
	public DistributedLockAspect() {
	}

	@Pointcut("execution(" + LOCKED + " * *(..)) || execution(@(" + LOCKED + " *) * *(..))")
	void annotatedMethod() {
	}

	@Pointcut("execution(public !static * ((" + LOCKED + " *)+).*(..)) || execution(public !static * ((@(" + LOCKED
			+ " *) *)+).*(..))")
	void methodOfAnnotatedType() {
	}

	/**
	 * Run a method while its locks are held.
	 * @param joinPoint the execution of the method
	 * @return the result of the method
	 * @throws Throwable the exception of the method, or of the lock
	 */
	@Around("annotatedMethod() || methodOfAnnotatedType()")
	public @Nullable Object lock(ProceedingJoinPoint joinPoint) throws Throwable {
		Method method = ((MethodSignature) joinPoint.getSignature()).getMethod();
		LockInterceptor interceptor = this.interceptor;
		if (interceptor == null) {
			throw new IllegalStateException(LockedMethod.describe(method, method.getDeclaringClass())
					+ " was woven with DistributedLockAspect, but no application context has configured it. "
					+ "Set lock.annotation.mode=aspectj, and do not call the method before the context is started");
		}
		return interceptor.invoke(new ReflectiveMethodInvocation(this, joinPoint.getTarget(), method,
				joinPoint.getArgs(), method.getDeclaringClass(), List.of()) {

			@Override
			protected @Nullable Object invokeJoinpoint() throws Throwable {
				return joinPoint.proceed();
			}

		});
	}

	/**
	 * Let the aspect acquire its locks with the beans of an application context.
	 * @throws InvalidLockDefinitionException if no weaver knows the aspect
	 */
	static void connect(LockInterceptor interceptor) {
		try {
			Aspects.aspectOf(DistributedLockAspect.class).interceptor = interceptor;
		}
		catch (NoAspectBoundException ex) {
			throw new InvalidLockDefinitionException("lock.annotation.mode",
					"it is aspectj, but no weaver knows " + DistributedLockAspect.class.getName(),
					"List the aspect in META-INF/aop.xml and start with the weaver's agent, or weave when compiling",
					ex);
		}
	}

	/** Disconnect a context, unless another one has connected itself in the meantime. */
	static void disconnect(LockInterceptor interceptor) {
		DistributedLockAspect aspect = Aspects.aspectOf(DistributedLockAspect.class);
		aspect.interceptor = (aspect.interceptor != interceptor) ? aspect.interceptor : null;
	}

	/** Refuse a method that AspectJ did not weave. */
	static void requireWoven(LockedMethod method) {
		Class<?> owner = method.method().getDeclaringClass();
		if (owner.isInterface() && method.type().isInterface()) {
			return; // the bean is created later, and its class is not known
		}
		if (method.completion() == LockedMethod.Completion.COROUTINE) {
			throw method.refuse("the method suspends, and lock.annotation.mode is aspectj: the lock would end at the "
					+ "first suspension", "Use lock.annotation.mode=proxy");
		}
		// AspectJ moves the code of a woven method to name_aroundBodyN
		String prefix = method.method().getName() + "_aroundBody";
		if (Arrays.stream(owner.getDeclaredMethods()).noneMatch((moved) -> moved.getName().startsWith(prefix))) {
			throw method.refuse("lock.annotation.mode is aspectj, but AspectJ did not weave " + owner.getName(),
					"Include the class in aop.xml and start with the weaver's agent, or weave when compiling. If "
							+ "you did, put the annotation on the method itself");
		}
	}

}
