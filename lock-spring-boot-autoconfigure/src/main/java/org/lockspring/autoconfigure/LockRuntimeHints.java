package org.lockspring.autoconfigure;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.TransactionLocks;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;

/**
 * Registers what the library needs in a native image and Spring cannot see: the scripts
 * that create tables, and classes that the library looks for by their names.
 */
class LockRuntimeHints implements RuntimeHintsRegistrar {

	@Override
	public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
		hints.resources().registerPattern("org/lockspring/jdbc/*.sql");
		ReflectionHints reflection = hints.reflection();
		for (String optional : List.of("com.zaxxer.hikari.HikariDataSource", "kotlin.reflect.full.KClasses",
				"kotlinx.coroutines.reactor.MonoKt")) {
			reflection.registerTypeIfPresent(classLoader, optional);
		}
		reflection.registerType(TransactionLocks.Section.class, MemberCategory.INVOKE_PUBLIC_METHODS);
		reflection.registerTypeIfPresent(classLoader,
				"org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource",
				(type) -> type.withMethod("determineTargetDataSource", List.of(), ExecutableMode.INVOKE));
	}

}
