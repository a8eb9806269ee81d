package org.lockspring.autoconfigure.internal.boot;

import org.lockspring.InvalidLockDefinitionException;

import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/**
 * Imports a configuration that exists once for Spring Boot 3 and once for Spring Boot 4.
 * Each is compiled against its own version, and the other one is never loaded.
 */
public abstract class BootSpecific implements ImportSelector {

	private final String configuration;

	BootSpecific(String configuration) {
		this.configuration = configuration;
	}

	@Override
	public String[] selectImports(AnnotationMetadata importing) {
		return new String[] { className(BootVersion.current(), getClass().getClassLoader()) };
	}

	String className(BootVersion version, ClassLoader classLoader) {
		if (version.isAtLeast(4, 0)) {
			return "org.lockspring.autoconfigure.internal.boot4." + this.configuration;
		}
		String name = "org.lockspring.boot3.internal." + this.configuration;
		if (!ClassUtils.isPresent(name, classLoader)) {
			throw new InvalidLockDefinitionException("lock-spring-boot-autoconfigure",
					"on Spring Boot " + version.name()
							+ ", it needs org.lockspring:lock-spring-boot-3, which is missing",
					"Depend on lock-spring-boot-starter, and do not exclude that module");
		}
		return name;
	}

	public static final class Health extends BootSpecific {

		Health() {
			super("HealthConfiguration");
		}

	}

	public static final class HttpClients extends BootSpecific {

		HttpClients() {
			super("HttpClientConfiguration");
		}

	}

	public static final class Integration extends BootSpecific {

		Integration() {
			super("IntegrationConfiguration");
		}

	}

	public static final class Redis extends BootSpecific {

		Redis() {
			super("RedisAddressConfiguration");
		}

	}

}
