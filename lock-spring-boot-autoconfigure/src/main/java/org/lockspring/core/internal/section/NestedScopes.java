package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

import org.lockspring.CurrentLock;

/** Any number of scopes, which close as nested {@code try}-with-resources blocks do. */
public final class NestedScopes implements CurrentLock.Scope {

	private final List<CurrentLock.Scope> scopes = new ArrayList<>(1);

	/** Open a scope for each element, the outermost first. */
	public <T> void open(List<T> elements, Function<T, CurrentLock.Scope> opener) {
		elements.forEach((element) -> this.scopes.add(opener.apply(element)));
	}

	@Override
	@SuppressWarnings("ReferenceEquality") // an exception cannot suppress itself
	public void close() {
		Throwable failure = null;
		while (!this.scopes.isEmpty()) {
			try {
				this.scopes.remove(this.scopes.size() - 1).close();
			}
			catch (RuntimeException | Error ex) {
				if (failure == null) {
					failure = ex;
				}
				else if (failure != ex) {
					failure.addSuppressed(ex);
				}
			}
		}
		if (failure instanceof Error error) {
			throw error;
		}
		if (failure != null) {
			throw (RuntimeException) failure;
		}
	}

}
