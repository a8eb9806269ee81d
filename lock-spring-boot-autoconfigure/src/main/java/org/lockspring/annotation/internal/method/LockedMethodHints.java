package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;

import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.annotation.SimpleReflectiveProcessor;

/**
 * Registers what locked methods need in a native image: the methods themselves, and the
 * members of their parameters, which key expressions can use.
 */
public final class LockedMethodHints extends SimpleReflectiveProcessor {

	private final BindingReflectionHintsRegistrar parameters = new BindingReflectionHintsRegistrar();

	@Override
	protected void registerTypeHint(ReflectionHints hints, Class<?> type) {
		super.registerTypeHint(hints, type);
		for (Method method : type.getMethods()) {
			if (method.getDeclaringClass() != Object.class) {
				registerMethodHint(hints, method);
			}
		}
	}

	@Override
	protected void registerMethodHint(ReflectionHints hints, Method method) {
		super.registerMethodHint(hints, method);
		hints.registerType(LockKeyExpression.Root.class, MemberCategory.INVOKE_PUBLIC_METHODS);
		hints.registerType(Method.class, MemberCategory.INVOKE_PUBLIC_METHODS); // #root.method
		hints.registerType(Class.class, MemberCategory.INVOKE_PUBLIC_METHODS); // #root.targetClass
		this.parameters.registerReflectionHints(hints, method.getGenericParameterTypes());
	}

}
