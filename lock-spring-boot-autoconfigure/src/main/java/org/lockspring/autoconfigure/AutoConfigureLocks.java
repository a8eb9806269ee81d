package org.lockspring.autoconfigure;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.test.context.TestPropertySource;

/**
 * Gives a test class working locks without a store. Put it beside {@code @WebMvcTest},
 * {@code @DataJpaTest}, another slice, or {@code @SpringBootTest}.
 * <ul>
 * <li>The locks of both modes are in memory, whatever store the application names.</li>
 * <li>If the test has a database, its transactions are fenced, and it records the runs of
 * {@code once}. Otherwise, those runs are in memory too.</li>
 * <li>A busy lock gets status 409 in a web test.</li>
 * <li>The test can inject {@link org.lockspring.memory.LockFaults}.</li>
 * <li>After each test method, the faults end, and the locks and runs in memory are
 * removed. Leaders stay elected, and the database keeps its rows.</li>
 * </ul>
 * Tests that share an application context share its locks, so do not run them in
 * parallel.
 *
 * @since 0.1.0
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ImportAutoConfiguration
@TestPropertySource(properties = { "lock.efficiency.backend=memory", "lock.correctness.backend=memory",
		// These checks look for beans that a slice may have left out
		"lock.intended.unknown-property=*", "lock.intended.tokens-not-sent=*",
		"lock.intended.listener-without-election=*", "lock.intended.leader-without-scheduling=*",
		"lock.intended.unknown-election=*" })
public @interface AutoConfigureLocks {

}
