package org.lockspring.autoconfigure;

import java.util.List;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties that declare several risks at once as intended. Each risk also has a
 * property of its own.
 *
 * @param properties Properties that are never reported as mistakes, with all names below
 * them: the application's own, and those whose unusual value is intended.
 * @param keysInBothModes Prefixes of the keys that are used in both modes on purpose,
 * although the modes have different backends and do not exclude each other.
 * @param unprotected Methods, transactions and beans whose unprotected reads and writes
 * are intended, as the reports name them. An asterisk matches any text.
 */
@ConfigurationProperties("lock.intended")
record Intentions(@DefaultValue List<String> properties, @DefaultValue List<String> keysInBothModes,
		@DefaultValue List<String> unprotected) implements AopInfrastructureBean {

}
