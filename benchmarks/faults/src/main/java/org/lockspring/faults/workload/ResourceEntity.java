package org.lockspring.faults.workload;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import org.jspecify.annotations.Nullable;

/**
 * A value in the database, as JPA has it. Without a version: only the lock protects it.
 */
@Entity
@Table(name = "resource")
class ResourceEntity {

	@Id
	private @Nullable String name;

	private long value;

	@Nullable String getName() {
		return this.name;
	}

	long getValue() {
		return this.value;
	}

	void setValue(long value) {
		this.value = value;
	}

}
