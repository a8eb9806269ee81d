package org.lockspring.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Names the real servers that a test class or method needs. The tests are skipped, with
 * the reason, where a server is missing or too old. Subclasses and nested classes inherit
 * the annotation, which is why no test uses the conditions of JUnit: subclasses do not
 * inherit those.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.TYPE, ElementType.METHOD })
@ExtendWith(ServerCondition.class)
public @interface UsesServer {

	/**
	 * The servers: {@code redis}, {@code postgresql}, {@code mariadb}, {@code h2},
	 * {@code etcd}, {@code zookeeper}, or one of these in a container, for example
	 * {@code redis-container}, or an {@link InstalledServer}. The oldest version that the
	 * tests work with may follow: {@code redis 7.0}.
	 */
	String[] value();

}
