package org.lockspring.autoconfigure.internal.condition;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;

/**
 * Matches unless a test has {@code @AutoConfigureLocks}, which must not connect to the
 * servers that the application names.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ConditionalOnMissingBean(name = "distributedLockTestLocks")
public @interface ConditionalOnRealStores {

}
