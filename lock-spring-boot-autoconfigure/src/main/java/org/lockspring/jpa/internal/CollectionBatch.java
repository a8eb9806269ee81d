package org.lockspring.jpa.internal;

import java.util.List;

import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.loader.ast.internal.CollectionBatchLoaderInPredicate;
import org.hibernate.loader.ast.internal.CollectionLoaderNamedQuery;
import org.hibernate.persister.collection.AbstractCollectionPersister;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;

/**
 * Reads collections of one role with one query. Hibernate's loader for {@code @BatchSize}
 * does that, so the query has the joins and restrictions of that for a single collection.
 *
 * @param reader a stateless session with an empty persistence context
 */
record CollectionBatch(SharedSessionContractImplementor reader, CollectionPersister role) {

	/** Return whether a batch reads the same rows as a query for each collection. */
	boolean isPossible() {
		return !this.role.isArray() && !this.role.isAffectedByEnabledFilters(this.reader)
				&& this.role instanceof AbstractCollectionPersister standard
				&& !(standard.getCollectionLoader() instanceof CollectionLoaderNamedQuery);
	}

	/**
	 * Initialize collections.
	 * @param unloaded collections that belong to no session, and have copies as owners
	 */
	void load(List<PersistentCollection<?>> unloaded) {
		PersistenceContext context = this.reader.getPersistenceContextInternal();
		for (PersistentCollection<?> collection : unloaded) {
			context.addUninitializedCollection(this.role, collection, collection.getKey());
			context.getBatchFetchQueue().addBatchLoadableCollection(collection, context.getCollectionEntry(collection));
			collection.setCurrentSession(this.reader);
			// An eager reference to the owner would cost another query for each
			Object owner = collection.getOwner();
			EntityPersister owners = this.reader.getEntityPersister(this.role.getOwnerEntityPersister().getEntityName(),
					owner);
			context.addEntity(this.reader.generateEntityKey(owners.getIdentifier(owner, this.reader), owners), owner);
		}
		// Hibernate would prefer an array parameter, which truncates CHAR keys and shifts
		// timestamps. Their collections would look empty
		new CollectionBatchLoaderInPredicate(unloaded.size(), this.reader.getLoadQueryInfluencers(),
				this.role.getAttributeMapping(), this.reader.getFactory())
			.load(unloaded.get(0).getKey(), this.reader);
	}

}
