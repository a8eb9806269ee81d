package org.lockspring.testing;

import java.lang.module.ModuleDescriptor.Version;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.testcontainers.DockerClientFactory;

/**
 * Skips tests whose {@linkplain UsesServer servers} this machine does not have, or has
 * only in an older version. In CI, a missing server fails them.
 */
final class ServerCondition implements ExecutionCondition {

	private static final Map<String, String> versions = new ConcurrentHashMap<>();

	@Override
	public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
		return AnnotationSupport.findAnnotation(context.getElement(), UsesServer.class)
			.stream()
			.flatMap((annotation) -> Arrays.stream(annotation.value()))
			.map(ServerCondition::reasonToSkip)
			.filter(Objects::nonNull)
			.findFirst()
			.map(ConditionEvaluationResult::disabled)
			.orElse(ConditionEvaluationResult.enabled("Every server is there"));
	}

	private static @Nullable String reasonToSkip(String server) {
		String[] nameAndVersion = server.split(" ");
		String name = nameAndVersion[0];
		if (!isAvailable(name)) {
			if (Boolean.parseBoolean(System.getenv("CI")) && !name.endsWith("-container")) {
				throw new IllegalStateException("CI has not installed " + name);
			}
			return "this machine has no " + name;
		}
		if (nameAndVersion.length == 1) {
			return null;
		}
		String installed = versions.computeIfAbsent(name, ServerCondition::version);
		return (Version.parse(installed).compareTo(Version.parse(nameAndVersion[1])) < 0)
				? "needs " + server + ", found " + installed : null;
	}

	private static boolean isAvailable(String name) {
		return InstalledServer.named(name).map(InstalledServer::isAvailable).orElseGet(() -> isOtherAvailable(name));
	}

	private static boolean isOtherAvailable(String name) {
		return switch (name) {
			case "mariadb" -> MariaDbServer.isAvailable();
			case "etcd" -> EtcdServer.isAvailable();
			// The others come with the dependencies of the tests
			default -> !name.endsWith("-container") || DockerClientFactory.instance().isDockerAvailable();
		};
	}

	private static String version(String name) {
		return switch (name) {
			case "redis" -> ServerProcess.version(RedisBinary.get().path());
			case "mariadb" -> ServerProcess.version("mariadbd");
			case "etcd" -> ServerProcess.version("etcd");
			default -> throw new IllegalArgumentException("The version of " + name + " is known only once it runs");
		};
	}

}
