package org.lockspring.autoconfigure.internal.condition;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Matches unless {@code lock.enabled} keeps the locks in the memory of this process. */
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.TYPE, ElementType.METHOD })
@ConditionalOnSwitch(name = "lock.enabled", matchIfMissing = true)
public @interface ConditionalOnLocksEnabled {

}
