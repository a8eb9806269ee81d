package org.lockspring.jpa.internal;

import java.lang.reflect.AccessibleObject;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import jakarta.persistence.Entity;
import jakarta.persistence.Version;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.core.ResolvableType;

/**
 * Warns about locked methods that receive a JPA entity. The caller may have read it
 * before the lock was acquired, and {@link PersistenceContextRefresh} cannot refresh a
 * detached entity. If the method saves it, the old state replaces what earlier holders of
 * the lock have written. The fence does not prevent this, because the token is the newest
 * one.
 *
 * @since 0.1.0
 */
public final class DetachedEntityCheck {

	private DetachedEntityCheck() {
	}

	/**
	 * Report a locked method that receives an entity without a version.
	 * @param method the locked method, as the message names it
	 * @param parameters the types of its parameters
	 * @param reporter receives the report
	 */
	public static void check(String method, List<ResolvableType> parameters, Reporter reporter) {
		parameters.stream()
			.flatMap((type) -> Stream.of(type, type.getComponentType(), type.as(Iterable.class).getGeneric()))
			.map((type) -> type.resolve(Object.class))
			.filter((type) -> type.isAnnotationPresent(Entity.class) && !hasVersion(type))
			.findFirst()
			.ifPresent((entity) -> reporter.warn(Risk.ENTITY_PARAMETER, method,
					("it is locked and receives the entity %s. If that was read before the lock was acquired, and is "
							+ "detached (in @Async methods and jobs, or with spring.jpa.open-in-view=false), saving it "
							+ "overwrites what other callers have changed under the lock")
						.formatted(entity.getSimpleName()),
					"Pass the id and read the entity inside the method, or add an attribute with @Version to "
							+ entity.getSimpleName()));
	}

	private static boolean hasVersion(Class<?> entity) {
		return Stream.<Class<?>>iterate(entity, Objects::nonNull, Class::getSuperclass)
			.flatMap((type) -> Stream.<AccessibleObject>concat(Stream.of(type.getDeclaredFields()),
					Stream.of(type.getDeclaredMethods())))
			.anyMatch((attribute) -> attribute.isAnnotationPresent(Version.class));
	}

}
