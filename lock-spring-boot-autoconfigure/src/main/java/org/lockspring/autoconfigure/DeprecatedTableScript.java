package org.lockspring.autoconfigure;

import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;

/** Converts the deprecated property types, which require Spring Boot 4. */
final class DeprecatedTableScript {

	private DeprecatedTableScript() {
	}

	static TableScript of(Object deprecated) {
		// As a parameter's type, it would be loaded when the JVM verifies the caller
		DatabaseInitializationProperties properties = (DatabaseInitializationProperties) deprecated;
		TableScript script = new TableScript(properties.getSchema());
		script.setPlatform(properties.getPlatform());
		script.setInitializeSchema(properties.getInitializeSchema());
		script.setContinueOnError(properties.isContinueOnError());
		return script;
	}

}
