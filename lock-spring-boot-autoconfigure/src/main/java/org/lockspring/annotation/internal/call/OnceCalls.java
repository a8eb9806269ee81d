package org.lockspring.annotation.internal.call;

import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.internal.Memo;
import org.lockspring.once.internal.OnceRuns;
import org.lockspring.once.internal.RunDatabase;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;

/** What all {@linkplain OnceCall calls with once} share. */
final class OnceCalls {

	private final Supplier<OnceRuns> runs;

	private final ObjectProvider<OnceRuns> available;

	OnceCalls(BeanFactory beanFactory) {
		this.runs = Memo.of(() -> beanFactory.getBean(OnceRuns.class));
		this.available = beanFactory.getBeanProvider(OnceRuns.class);
	}

	OnceRuns runs() {
		return this.runs.get();
	}

	/** Return the one database that a method connects to; {@code null} if unsure. */
	@Nullable RunDatabase onlyDatabase(LockedMethod method) {
		OnceRuns known = method.isOnce() ? runs() : this.available.getIfUnique();
		RunDatabase database = (known != null) ? known.database() : null;
		return (database == null || database.mayRoute(method.method(), method.type())) ? null : database;
	}

	/** Return whether advice may repeat a refused call in another database or schema. */
	boolean mayChooseDatabase(LockedMethod method, Refusal refusal) {
		RunDatabase database = onlyDatabase(method);
		// A call that finds its lock busy must not wait for a connection
		return database == null
				|| ((refusal.isDuplicate() || database.isInTransaction()) && database.mayHaveSeveralTables());
	}

}
