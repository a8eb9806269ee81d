package org.lockspring.autoconfigure;

import java.util.List;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.PatternMatchUtils;
import org.springframework.util.StringUtils;

/**
 * Settings that look like mistakes, but are intended.
 *
 * @param properties Properties that are never reported as mistakes, with all names below
 * them: the application's own, and those whose unusual value is intended.
 * @param keysInBothModes Prefixes of the keys that are used in both modes on purpose,
 * although the modes have different backends and do not exclude each other.
 * @param unprotected Methods, transactions and beans whose gaps in the protection are
 * intended, as the reports name them. An asterisk matches any text.
 */
@ConfigurationProperties("lock.intended")
record Intentions(@DefaultValue List<String> properties, @DefaultValue List<String> keysInBothModes,
		@DefaultValue List<String> unprotected) implements AopInfrastructureBean {

	boolean coversProperty(PropertyWords name) {
		return this.properties.stream().map(PropertyWords::of).anyMatch(name::isWithin);
	}

	boolean coversGap(String name) {
		return this.unprotected.stream().anyMatch((pattern) -> PatternMatchUtils.simpleMatch(pattern.strip(), name));
	}

	boolean coversKey(String key) {
		return this.keysInBothModes.stream().filter(StringUtils::hasText).anyMatch(key::startsWith);
	}

}
