package org.lockspring.autoconfigure.internal.condition;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.context.annotation.Conditional;

/** Matches if a property names a backend, in any spelling that Spring Boot binds. */
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.TYPE, ElementType.METHOD })
@Conditional(OnBackendCondition.class)
public @interface ConditionalOnBackend {

	LockBackendType value();

	/** {@code false} to match if no property names the backend. */
	boolean named() default true;

}
