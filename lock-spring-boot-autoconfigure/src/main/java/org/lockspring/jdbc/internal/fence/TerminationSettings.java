package org.lockspring.jdbc.internal.fence;

import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockBackend;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Whether the application's JDBC guards end stale transactions.
 *
 * @param pools derives a pool that the application cannot fill, or returns its argument
 */
public record TerminationSettings(Mode mode, UnaryOperator<DataSource> pools) implements AopInfrastructureBean {

	public static final String PROPERTY = "lock.fencing.jdbc.terminate-stale-transactions";

	public boolean enabled() {
		return this.mode == Mode.ON || this.mode == Mode.SAFE_ROUTES;
	}

	public enum Mode {

		/** The property is {@code true}. Whatever prevents a takeover is reported. */
		ON,

		/** The property is {@code false}. */
		OFF,

		/** The property is unset: a pool takes part once its route has passed a probe. */
		SAFE_ROUTES,

		/**
		 * The property is unset, and no store is shared. Each process would confirm its
		 * own holder, and end the healthy transactions of the others.
		 */
		NO_SHARED_STORE;

		/**
		 * Return the mode of an application.
		 * @param store the backend for CORRECTNESS
		 */
		public static Mode of(@Nullable Boolean property, Supplier<@Nullable LockBackend> store) {
			if (property != null) {
				return property ? ON : OFF;
			}
			LockBackend backend = store.get();
			return (backend == null || backend.name().equals("memory")) ? NO_SHARED_STORE : SAFE_ROUTES;
		}

	}

}
