package org.lockspring.autoconfigure.internal.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.sql.DataSource;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.ClassUtils;

/**
 * Derives pools from those of the application, and disconnects them while its context is
 * stopped, as for a checkpoint. Whoever asks for a pool closes it.
 */
public final class DerivedPools implements SmartLifecycle, AopInfrastructureBean {

	private static final boolean HIKARI = ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource",
			DerivedPools.class.getClassLoader());

	private final List<DerivedPool> pools = new CopyOnWriteArrayList<>();

	private final ConfigurableApplicationContext context;

	/** Beans use locks before the first start. */
	private volatile boolean running = true;

	public DerivedPools(ConfigurableApplicationContext context) {
		this.context = context;
	}

	/**
	 * Return a pool for the database of the application's data source, or that data
	 * source itself if no pool can be derived from it.
	 * @param timeout how long to wait for a connection
	 */
	public DataSource derive(DataSource application, Duration timeout) {
		DataSource origin = PoolWrappers.beneath(application);
		if (!HIKARI || !DerivedPool.canCopy(origin)) {
			return application;
		}
		DerivedPool pool = copy(origin, "locks", timeout);
		return SplitPool.isNeeded() ? new SplitPool(pool, copy(origin, "locks-virtual", timeout)) : pool;
	}

	private DerivedPool copy(DataSource origin, String name, Duration timeout) {
		DerivedPool pool = new DerivedPool(origin, name, timeout, this::isStopped);
		this.pools.add(pool);
		return pool;
	}

	/** A context that closes needs its pools for the leases of the beans it destroys. */
	private boolean isStopped() {
		return !this.running && !this.context.isClosed();
	}

	/**
	 * Let a release through a pool that has no copy. Spring Boot suspends it before the
	 * beans are destroyed, and nothing else would resume it.
	 */
	void resumeIfClosing(DataSource application) {
		if (HIKARI && !this.running && this.context.isClosed()) {
			DerivedPool.resume(application);
		}
	}

	@Override
	public void start() {
		this.running = true;
	}

	@Override
	public void stop() {
		this.running = false;
		for (DerivedPool pool : this.pools) {
			pool.disconnectIfStopped();
		}
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

	/** Stops after everything that may release a lock. */
	@Override
	public int getPhase() {
		return Integer.MIN_VALUE;
	}

}
