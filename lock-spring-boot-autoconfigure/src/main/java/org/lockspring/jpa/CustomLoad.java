package org.lockspring.jpa;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import org.hibernate.event.spi.EventSource;
import org.hibernate.event.spi.EventType;
import org.hibernate.loader.ast.internal.SingleIdEntityLoaderProvidedQueryImpl;
import org.hibernate.persister.entity.AbstractEntityPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.query.named.NamedQueryMemento;

import org.springframework.beans.DirectFieldAccessor;

/**
 * Finds code of the application that takes part in loading an entity. The entity can then
 * differ from its row although nobody has written, for example by a decrypted column.
 */
final class CustomLoad {

	private static final Set<String> HIBERNATE = Set.of("org.hibernate", "org.hibernate.internal",
			"org.hibernate.event.internal");

	private static final Set<String> LOADING = Set.of("onLoad", "getEntity");

	private CustomLoad() {
	}

	/** Describe the code or setting that takes part in loading a type, if any. */
	static Optional<String> of(EventSource session, EntityPersister persister) {
		if (hasLoader(persister)) {
			return Optional.of("its custom loader");
		}
		if (persister.canUseReferenceCacheEntries()) {
			return Optional.of("the cache that shares it between sessions");
		}
		if (!Objects.equals(session.getJdbcTimeZone(),
				session.getFactory().getSessionFactoryOptions().getJdbcTimeZone())) {
			return Optional.of("the time zone of its session");
		}
		return Stream.concat(interceptors(session), listeners(session))
			.filter((type) -> !HIBERNATE.contains(type.getPackageName()))
			.map(Class::getName)
			.findFirst();
	}

	static boolean hasLoader(EntityPersister persister) {
		return persister instanceof AbstractEntityPersister standard
				&& standard.getSingleIdLoader() instanceof SingleIdEntityLoaderProvidedQueryImpl;
	}

	/**
	 * Return the name of the query that is the custom loader of a type, if it has one.
	 */
	static Optional<String> queryName(EntityPersister persister) {
		if (!hasLoader(persister)) {
			return Optional.empty();
		}
		// Hibernate has no method that returns it
		Object query = new DirectFieldAccessor(((AbstractEntityPersister) persister).getSingleIdLoader())
			.getPropertyValue("namedQueryMemento");
		return (query instanceof NamedQueryMemento<?> named) ? Optional.of(named.getRegistrationName())
				: Optional.empty();
	}

	private static Stream<Class<?>> interceptors(EventSource session) {
		return Stream.of(session.getInterceptor().getClass().getMethods())
			.filter((method) -> LOADING.contains(method.getName()))
			.map(Method::getDeclaringClass);
	}

	@SuppressWarnings({ "deprecation", "removal" }) // the only way that all versions have
	private static Stream<Class<?>> listeners(EventSource session) {
		var registry = session.getFactory().getEventEngine().getListenerRegistry();
		return Stream.of(EventType.LOAD, EventType.PRE_LOAD, EventType.POST_LOAD)
			.<Object>flatMap((event) -> StreamSupport
				.stream(registry.getEventListenerGroup(event).listeners().spliterator(), false))
			.map(Object::getClass);
	}

}
