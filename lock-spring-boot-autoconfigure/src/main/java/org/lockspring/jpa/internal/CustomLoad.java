package org.lockspring.jpa.internal;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import org.hibernate.CacheMode;
import org.hibernate.FlushMode;
import org.hibernate.Hibernate;
import org.hibernate.Interceptor;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.event.spi.EventSource;
import org.hibernate.event.spi.EventType;
import org.hibernate.loader.ast.internal.SingleIdEntityLoaderProvidedQueryImpl;
import org.hibernate.persister.entity.AbstractEntityPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.query.named.NamedQueryMemento;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;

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

	/**
	 * Load an entity into a new session, as the caller's session would load it now. A
	 * stateless session bypasses the interceptor and the listeners.
	 * @param id a copy of the entity's id
	 * @return its attributes; {@code null} if a new load cannot show what the code does
	 */
	@SuppressWarnings({ "deprecation", "removal" }) // Hibernate 6.6 has no other methods
	static @Nullable Object @Nullable [] repeat(EventSource session, EntityPersister persister, @Nullable Object id) {
		Interceptor interceptor = session.getInterceptor();
		if (hasLoader(persister) || persister.canUseReferenceCacheEntries()
				|| interceptor.getEntity(persister.getEntityName(), id) != null) {
			return null;
		}
		SessionFactory factory = session.getFactory();
		try (Session other = factory.withOptions()
			.connection(session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection())
			.tenantIdentifier(session.getTenantIdentifierValue())
			.statementInspector(session.getJdbcSessionContext().getStatementInspector())
			.jdbcTimeZone(session.getJdbcTimeZone())
			.interceptor(new OnLoad(interceptor))
			.autoJoinTransactions(false)
			.flushMode(FlushMode.MANUAL)
			.openSession()) {
			other.setCacheMode(CacheMode.IGNORE);
			Object copy = Hibernate.unproxy(other.get(persister.getEntityName(), id));
			if (copy == null) {
				return null;
			}
			EntityEntry entry = ((EventSource) other).getPersistenceContextInternal().getEntry(copy);
			return Objects.requireNonNullElseGet(entry.getLoadedState(), () -> persister.getValues(copy));
		}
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
		return PrivateMember.LOADER_QUERY.get(((AbstractEntityPersister) persister).getSingleIdLoader())
			.map((query) -> (query instanceof NamedQueryMemento<?> named) ? named.getRegistrationName() : null);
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

	/** The interceptor's other callbacks are about the caller's session. */
	private record OnLoad(Interceptor interceptor) implements Interceptor {

		@Override
		public boolean onLoad(Object entity, Object id, Object[] state, String[] names, Type[] types) {
			return this.interceptor.onLoad(entity, id, state, names, types);
		}

	}

}
