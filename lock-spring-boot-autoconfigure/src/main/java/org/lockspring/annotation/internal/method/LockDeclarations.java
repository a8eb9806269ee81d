package org.lockspring.annotation.internal.method;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;

import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the annotations that apply to a method. The most specific place wins, with all of
 * its annotations: the target method or one that it overrides, the target class or a
 * superclass, the interface method, the interface.
 */
public final class LockDeclarations {

	/** Whether a class has or inherits an annotation, on itself or on a method. */
	private static final ClassValue<Boolean> candidates = new ClassValue<>() {

		@Override
		protected Boolean computeValue(Class<?> type) {
			try {
				return isAnnotated(type) || mayContain(type.getSuperclass())
						|| Arrays.stream(type.getInterfaces()).anyMatch(LockDeclarations::mayContain)
						|| Arrays.stream(type.getDeclaredMethods()).anyMatch(LockDeclarations::isAnnotated);
			}
			catch (RuntimeException | LinkageError ex) {
				return true; // a class that it refers to is missing: only find() can tell
			}
		}

	};

	private LockDeclarations() {
	}

	/**
	 * Return whether {@link #find} might find an annotation for a method of a class. For
	 * most beans the answer is {@code false}, which saves a good part of the startup.
	 */
	public static boolean mayContain(@Nullable Class<?> type) {
		return type != null && !type.getName().startsWith("java.") && candidates.get(type);
	}

	private static boolean isAnnotated(AnnotatedElement element) {
		return MergedAnnotations.from(element).isPresent(DistributedLock.class);
	}

	/**
	 * Find the annotations.
	 * @param method the called method, of a class or an interface
	 * @param targetClass the class that it is called on
	 * @return the annotations of one place, and that of a submission guard, which hides
	 * no other lock; empty if the method is not locked
	 */
	public static List<MergedAnnotation<DistributedLock>> find(Method method, Class<?> targetClass) {
		return Stream.concat(find(method, targetClass, false).stream(), find(method, targetClass, true).stream())
			.toList();
	}

	static boolean isSubmissionGuard(MergedAnnotation<DistributedLock> declaration) {
		MergedAnnotation<?> source = declaration.getMetaSource();
		return source != null && source.getType() == RejectDuplicates.class;
	}

	private static List<MergedAnnotation<DistributedLock>> find(Method method, Class<?> targetClass, boolean guards) {
		if (method.getDeclaringClass() == Object.class) {
			return List.of();
		}
		Class<?> type = ClassUtils.getUserClass(targetClass);
		Method specific = specific(method, type);
		// An annotated type covers its public methods
		boolean covered = Modifier.isPublic(specific.getModifiers()) && !Modifier.isStatic(specific.getModifiers())
				&& !ReflectionUtils.isObjectMethod(specific);
		List<MergedAnnotation<DistributedLock>> found = on(specific, SearchStrategy.SUPERCLASS, guards);
		found = (found.isEmpty() && covered) ? on(type, SearchStrategy.SUPERCLASS, guards) : found;
		found = found.isEmpty() ? onInterfaceMethod(specific, type, guards) : found;
		return (found.isEmpty() && covered) ? on(type, SearchStrategy.TYPE_HIERARCHY, guards) : found;
	}

	/**
	 * Return the method that a call runs, never a bridge method. Behind a proxy that has
	 * only interfaces, this is the method of the interface.
	 */
	static Method specific(Method method, Class<?> type) {
		return AopUtils.getMostSpecificMethod(method, Proxy.isProxyClass(type) ? null : type);
	}

	/**
	 * Return the method whose parameter names an annotation uses: the annotated method,
	 * or the method of the annotated type.
	 * @param method the method that a call runs
	 * @param type the class that it is called on
	 */
	public static Method declaring(MergedAnnotation<DistributedLock> declaration, Method method, Class<?> type) {
		if (declaration.getSource() instanceof Method annotated) {
			return annotated;
		}
		return (declaration.getSource() instanceof Class<?> annotated) ? Arrays.stream(annotated.getMethods())
			.filter((declared) -> !declared.isBridge() && isImplementedBy(declared, method, type))
			.findFirst()
			.orElse(method) : method;
	}

	/** Return whether a call of the declared method runs the other one. */
	public static boolean isImplementedBy(Method declared, Method method, Class<?> type) {
		return declared.getName().equals(method.getName()) && specific(declared, type).equals(method);
	}

	/** An inherited method may implement an interface that its own class does not. */
	private static List<MergedAnnotation<DistributedLock>> onInterfaceMethod(Method method, Class<?> type,
			boolean guards) {
		return ClassUtils.getAllInterfacesForClassAsSet(type)
			.stream()
			.flatMap((candidate) -> Arrays.stream(candidate.getMethods()))
			.filter((declared) -> isImplementedBy(declared, method, type))
			.map((declared) -> on(declared, SearchStrategy.TYPE_HIERARCHY, guards))
			.filter((declarations) -> !declarations.isEmpty())
			.findFirst()
			.orElse(List.of());
	}

	private static List<MergedAnnotation<DistributedLock>> on(AnnotatedElement element, SearchStrategy strategy,
			boolean guards) {
		// The compiler copies annotations to bridge methods
		List<MergedAnnotation<DistributedLock>> all = MergedAnnotations.from(element, strategy)
			.stream(DistributedLock.class)
			.filter((annotation) -> !(annotation.getSource() instanceof Method method && method.isBridge()))
			.filter((annotation) -> isSubmissionGuard(annotation) == guards)
			.toList();
		int nearest = all.stream().mapToInt(MergedAnnotation::getAggregateIndex).min().orElse(0);
		return all.stream().filter((annotation) -> annotation.getAggregateIndex() == nearest).toList();
	}

}
