package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

import jakarta.persistence.OptimisticLockException;
import org.hibernate.SessionEventListener;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Fails a flush if the caller has changed an object that a refresh has replaced, such as
 * an embeddable. Hibernate no longer tracks the object, so the change would be lost. It
 * cannot be updated in place, because it may be shared, as a constant is.
 */
final class ReplacedValues implements SessionEventListener {

	private final List<BooleanSupplier> unchanged = new ArrayList<>();

	private final StoredValues values;

	private final String message;

	ReplacedValues(StoredValues values, String message) {
		this.values = values;
		this.message = message;
	}

	void watch(Type type, @Nullable Object value) {
		if (value != null && type.isMutable() && !type.isAssociationType()) {
			Object copy = type.deepCopy(value, this.values.session().getFactory());
			watch(() -> this.values.isSame(type, copy, value));
		}
	}

	void watch(BooleanSupplier isUnchanged) {
		if (this.unchanged.isEmpty()) {
			this.values.session().getEventListenerManager().addListener(this);
		}
		this.unchanged.add(isUnchanged);
	}

	@Override
	public void flushStart() {
		if (this.unchanged.removeIf((value) -> !value.getAsBoolean())) {
			// Spring translates only JPA exceptions from a commit
			throw new OptimisticLockException(this.message);
		}
	}

}
