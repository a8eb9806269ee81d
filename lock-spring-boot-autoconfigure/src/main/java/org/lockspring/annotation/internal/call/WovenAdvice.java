package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.lockspring.annotation.internal.method.LockedMethod;

import org.springframework.util.ClassUtils;

/**
 * The around advice that AspectJ has woven into a method. Each one has a synthetic method
 * {@code name_aroundBodyN} for what it surrounds.
 */
final class WovenAdvice {

	/** The optional aspect of Spring, and the annotations that it applies. */
	private static final Map<String, String> TRANSACTION_ASPECTS = Map.of(
			"org.springframework.transaction.annotation.Transactional",
			"org.springframework.transaction.aspectj.AnnotationTransactionAspect", "jakarta.transaction.Transactional",
			"org.springframework.transaction.aspectj.JtaAnnotationTransactionAspect");

	private WovenAdvice() {
	}

	/**
	 * Return whether around advice lies between the lock and a method, other than that of
	 * its transaction. Must be called inside the lock's advice.
	 */
	static boolean isInsideLock(LockedMethod locked) {
		Method method = locked.method();
		Pattern body = Pattern.compile(Pattern.quote(method.getName()) + "_aroundBody\\d+");
		long all = Stream.of(method.getDeclaringClass().getDeclaredMethods())
			.filter((moved) -> body.matcher(moved.getName()).matches() && hasParametersOf(moved, method))
			.count();
		long outside = StackWalker.getInstance()
			.walk((frames) -> frames
				.filter((frame) -> frame.getClassName().equals(method.getDeclaringClass().getName()))
				.map(StackWalker.StackFrame::getMethodName)
				.takeWhile((name) -> !name.equals(method.getName()))
				.filter(body.asMatchPredicate())
				.count());
		return all - outside - 1 > (mayHaveTransactionAspect(locked) ? 1 : 0);
	}

	/**
	 * A body has the target, the parameters of its method, and perhaps the join point.
	 */
	private static boolean hasParametersOf(Method body, Method method) {
		return Stream.of(body.getParameterTypes())
			.skip(Modifier.isStatic(method.getModifiers()) ? 0 : 1)
			.filter((type) -> !type.getName().startsWith("org.aspectj.lang."))
			.toList()
			.equals(List.of(method.getParameterTypes()));
	}

	/**
	 * Return whether a proxy begins the method's transaction, so the library only joins.
	 */
	static boolean hasTransactionOfProxy(LockedMethod method) {
		return TRANSACTION_ASPECTS.keySet().stream().anyMatch(method::isAnnotatedWith)
				&& !mayHaveTransactionAspect(method);
	}

	private static boolean mayHaveTransactionAspect(LockedMethod method) {
		return TRANSACTION_ASPECTS.entrySet()
			.stream()
			.anyMatch((aspect) -> method.isAnnotatedWith(aspect.getKey())
					&& ClassUtils.isPresent(aspect.getValue(), method.type().getClassLoader()));
	}

}
