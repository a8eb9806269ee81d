package org.lockspring.jpa;

import java.util.Set;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.hibernate.engine.spi.EntityEntry;
import org.lockspring.LockMode;

/**
 * The messages of a lock about entities. Each warning is logged once.
 *
 * @param lock the lock, as messages name it
 * @param mode its mode
 * @param logged the warnings that any lock has logged
 */
record EntityReports(String lock, LockMode mode, Set<String> logged) {

	private static final Log logger = LogFactory.getLog(EntityReports.class);

	/** Return the message for a call that cannot go on with an entity. */
	String refusal(EntityEntry entry, String cause) {
		return ("Lock %s: the entity %s#%s was read before the lock was acquired, and %s. "
				+ "Retry the request, or read and change the entity only inside the locked method. "
				+ "After a bulk statement of your own, clear the persistence context")
			.formatted(this.lock, entry.getEntityName(), entry.getId(), cause);
	}

	void leftAlone(String entity, String reason) {
		if (this.mode == LockMode.CORRECTNESS) {
			warn("Lock %s: the entity %s was read before the lock was acquired, and may be stale. It is not refreshed, "
					+ "because %s. If the locked method uses it, load it only under the lock, or add @Version", entity,
					reason);
		}
	}

	void unwritten(String entity) {
		warn("Lock %s ends, and no transaction has written the %s that was changed under it. If a later "
				+ "transaction of the same request writes it, it overwrites what others have changed. Make the "
				+ "locked method @Transactional, or save the entity in it", entity, "");
	}

	void overwriting(String attribute) {
		warn("Lock %s: SQL has changed %s without a new version, and a change from before the lock will overwrite it. "
				+ "If that SQL can come from another caller, let it increment the version, "
				+ "or change the entity only under the lock", attribute, "");
	}

	void hiddenTarget(String attribute) {
		warn("Lock %s: %s refers to a row that is deleted or hidden. The reference is null now, as after a new load, "
				+ "and an update of the entity stores null. To keep the column, map it as a basic attribute, "
				+ "and the reference with updatable = false", attribute, "");
	}

	void missingEquals(String attribute) {
		warn("The class of %2$s, or of a part of it, has no equals. Hibernate therefore considers each entity "
				+ "as changed, and every transaction writes the whole rows of all entities that the request has read. "
				+ "This overwrites what others have changed under their locks. Add equals and hashCode to the class",
				attribute, "");
	}

	private void warn(String template, String subject, String detail) {
		if (this.logged.add(subject + template)) {
			logger.warn(template.formatted(this.lock, subject, detail));
		}
	}

}
