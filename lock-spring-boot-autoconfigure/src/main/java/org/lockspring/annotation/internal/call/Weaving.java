package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.annotation.DistributedLockAspect;
import org.lockspring.annotation.internal.method.LockedMethod;

/**
 * Connects {@link DistributedLockAspect}, of which a class loader has one instance, with
 * an application context.
 */
public final class Weaving {

	private static final String ENABLE_WEAVING = "Start the JVM with -javaagent:aspectjweaver.jar, and list the aspect "
			+ DistributedLockAspect.class.getName() + " in META-INF/aop.xml, or weave at compile time";

	private static volatile @Nullable LockInterceptor connected;

	private static volatile BooleanSupplier aspectCheck = () -> false;

	private Weaving() {
	}

	/** Return the interceptor of the connected context; {@code null} if there is none. */
	public static @Nullable LockInterceptor interceptor() {
		return connected;
	}

	/** Let the aspect acquire its locks with the beans of an application context. */
	public static void connect(LockInterceptor interceptor) {
		connected = interceptor;
	}

	/** Disconnect a context, unless another one has connected itself in the meantime. */
	public static void disconnect(LockInterceptor interceptor) {
		if (connected == interceptor) {
			connected = null;
		}
	}

	/** Receive the aspect's private test of whether its own class is woven. */
	public static void setAspectCheck(BooleanSupplier check) {
		aspectCheck = check;
	}

	/**
	 * Refuse the methods of beans that AspectJ did not weave. Without any, objects that
	 * Spring does not manage could run unlocked, so the aspect's class must show that a
	 * weaver runs.
	 */
	public static void requireWoven(List<LockedMethod> methods) {
		methods.forEach(Weaving::requireWoven);
		if (methods.stream().noneMatch((method) -> isWoven(method.method())) && !isAspectWoven()) {
			throw new InvalidLockDefinitionException("lock.annotation.mode",
					"it is aspectj, but weaving cannot be verified, because no "
							+ "bean has a locked method that was woven",
					ENABLE_WEAVING + ". If you did, add <include within=\"" + DistributedLockAspect.class.getName()
							+ "\"/> to aop.xml, so that the library can verify it");
		}
	}

	private static void requireWoven(LockedMethod method) {
		Class<?> owner = method.method().getDeclaringClass();
		if (owner.isInterface() && method.type().isInterface()) {
			return; // the bean is created later, and its class is not known
		}
		if (method.completion() == LockedMethod.Completion.COROUTINE) {
			throw method.refuse("the method suspends, and lock.annotation.mode is aspectj: the lock would end at the "
					+ "first suspension", "Use lock.annotation.mode=proxy");
		}
		if (!isWoven(method.method())) {
			throw method.refuse("lock.annotation.mode is aspectj, but AspectJ did not weave " + owner.getName(),
					ENABLE_WEAVING + ". If you did, make sure that aop.xml includes the class, and put the annotation "
							+ "on the method itself");
		}
	}

	private static boolean isWoven(Method method) {
		// AspectJ moves the code of a woven method to name_aroundBodyN
		String prefix = method.getName() + "_aroundBody";
		return Arrays.stream(method.getDeclaringClass().getDeclaredMethods())
			.anyMatch((moved) -> moved.getName().startsWith(prefix));
	}

	private static boolean isAspectWoven() {
		// The first call initializes the aspect, which then provides its check
		return DistributedLockAspect.hasAspect() && aspectCheck.getAsBoolean();
	}

}
