package org.lockspring.mappings;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;

import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Interceptor;
import org.hibernate.bytecode.enhance.spi.DefaultEnhancementContext;
import org.hibernate.bytecode.internal.bytebuddy.BytecodeProviderImpl;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.type.Type;

import org.springframework.beans.BeanUtils;

/**
 * The mappings that a comparison can get wrong, in a package that no other test scans.
 */
public enum Kind {

	CONVERTED_RECORD(Columns.Converted.class),

	LARGE_TEXT(Columns.LargeText.class),

	BLOB(Columns.WithBlob.class),

	JSON(Columns.WithJson.class),

	ACCESSORS(Columns.WithAccessors.class),

	COMPUTED(Columns.Computed.class),

	READ_ONLY_PART(Columns.WithParts.class),

	VERSIONED(Columns.Versioned.class),

	AUDITED(Columns.WithHistory.class),

	LAZY_ATTRIBUTES(enhance("Enhanced")),

	DERIVED_ID(Identifiers.Derived.class),

	ID_CLASS(Identifiers.WithIdClass.class),

	EMBEDDED_ID(Identifiers.WithEmbeddedId.class),

	BACK_REFERENCE(Associations.Invoice.class),

	FILTERED(Associations.Team.class),

	FILTERED_PART(Associations.Product.class),

	DANGLING(Associations.Dangling.class),

	ANY(Associations.WithAny.class),

	EMBEDDED_ONE_TO_ONE(Associations.Linked.class),

	UNMAPPED_DELETION(Rows.Voucher.class),

	MAPPED_DELETION(Rows.Ticket.class),

	SOFT_DELETE(Rows.SoftDeleted.class),

	IMMUTABLE(Rows.Balance.class),

	CUSTOM_LOADER(Rows.WithLoader.class),

	UNREADABLE(Rows.Unreadable.class),

	INTERCEPTOR(Rows.Encoded.class),

	LOAD_LISTENER(Rows.Encoded.class);

	/** Adds the column that no entity maps. */
	public static final String UNMAPPED_COLUMN = "ALTER TABLE voucher ADD deleted BOOLEAN DEFAULT false";

	private final Class<? extends Sample> type;

	Kind(Class<? extends Sample> type) {
		this.type = type;
	}

	public Sample instantiate() {
		return BeanUtils.instantiateClass(this.type);
	}

	/** Add the listener that {@link #LOAD_LISTENER} needs. */
	public static void addListener(EntityManagerFactory factory) {
		factory.unwrap(SessionFactoryImplementor.class)
			.getServiceRegistry()
			.requireService(EventListenerRegistry.class)
			.prependListeners(EventType.PRE_LOAD, (event) -> Rows.decode(event.getEntity(), event.getState()));
	}

	private static Class<? extends Sample> enhance(String simpleName) {
		try (InputStream original = Kind.class.getResourceAsStream(simpleName + ".class")) {
			byte[] enhanced = new BytecodeProviderImpl().getEnhancer(new DefaultEnhancementContext())
				.enhance(Kind.class.getPackageName() + "." + simpleName, original.readAllBytes());
			return MethodHandles.lookup().defineClass(enhanced).asSubclass(Sample.class);
		}
		catch (IOException | IllegalAccessException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** The interceptor of {@link #INTERCEPTOR}. */
	public static class Decoder implements Interceptor {

		@Override
		public boolean onLoad(Object entity, Object id, Object[] state, String[] names, Type[] types) {
			return Rows.decode(entity, state);
		}

	}

}
