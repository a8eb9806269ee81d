package org.lockspring.autoconfigure.internal.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.lockspring.LockMode;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.jdbc.internal.lock.LockTraces;
import org.lockspring.sql.LockTables;

import org.springframework.beans.factory.BeanFactory;

/**
 * The traces in a SQL database: entries, and the origins of the tokens that it has seen.
 *
 * @param backendNames the names that a property can give to a backend
 * @param lockDatabase where the backend 'jdbc' would have its table
 */
public record SqlTraces(BeanFactory beanFactory, List<String> backendNames, LockTables tables, Duration timeout,
		Supplier<DataSource> guardedDatabase, Supplier<Optional<DataSource>> lockDatabase) implements TraceSource {

	private static final String GUARD = "distributedLockJdbcFencingGuard";

	@Override
	public List<Search> searches(String namespace, Map<LockMode, String> chosen, Set<String> used) {
		List<Search> searches = new ArrayList<>();
		if (!used.contains("jdbc")) {
			this.lockDatabase.get()
				.ifPresent((database) -> searches.add(search(database,
						(traces) -> traces.hasEntries(new StoredNames(namespace).prefix())
								? Optional.of(new Trace("jdbc", this.tables.rename("lock_entry"), chosen.keySet()))
								: Optional.empty())));
		}
		String correctness = chosen.get(LockMode.CORRECTNESS);
		if (correctness != null && this.beanFactory.containsBean(GUARD)) {
			searches
				.add(search(this.guardedDatabase.get(), (traces) -> formerCorrectness(traces, namespace, correctness)));
		}
		return searches;
	}

	private Search search(DataSource database, Function<LockTraces, Optional<Trace>> question) {
		return new Search(this.timeout,
				(connected) -> LockTraces.read(database, this.tables, this.timeout, (traces) -> {
					connected.run();
					return question.apply(traces);
				}));
	}

	private Optional<Trace> formerCorrectness(LockTraces traces, String namespace, String current) {
		Set<LockMode> mode = Set.of(LockMode.CORRECTNESS);
		if (traces.hasEntries(StoredNames.inTransactions(namespace).prefix())) {
			return Optional.of(new Trace("transaction", this.tables.rename("lock_entry"), mode));
		}
		Set<String> origins = traces.tokenOrigins(new StoredNames(namespace).prefix());
		// A guard of the application can give its tokens any origin
		return this.backendNames.stream()
			.filter((former) -> !former.equals(current) && origins.contains(former))
			.findFirst()
			.map((former) -> new Trace(former, this.tables.rename("lock_fence"), mode));
	}

	@Override
	public String preparation(String former) {
		return !this.beanFactory.containsBean(GUARD) ? ""
				: ", run \"DELETE FROM %s WHERE namespace = '%s'\" if you use CORRECTNESS"
					.formatted(this.tables.rename("lock_fence"), former);
	}

}
