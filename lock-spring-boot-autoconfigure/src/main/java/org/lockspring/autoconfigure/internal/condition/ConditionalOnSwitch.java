package org.lockspring.autoconfigure.internal.condition;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.context.annotation.Conditional;

/**
 * Matches if properties have a value in any spelling that Spring Boot binds. Spring
 * Boot's own conditions compare the raw text, so {@code yes} would silently turn a guard
 * off.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.TYPE, ElementType.METHOD })
@Conditional(OnSwitchCondition.class)
public @interface ConditionalOnSwitch {

	String[] name();

	boolean havingValue() default true;

	boolean matchIfMissing() default false;

}
