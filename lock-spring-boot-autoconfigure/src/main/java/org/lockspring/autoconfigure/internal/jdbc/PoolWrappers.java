package org.lockspring.autoconfigure.internal.jdbc;

import java.util.Optional;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;
import org.lockspring.jdbc.internal.FencedBean;
import org.lockspring.jdbc.internal.FencedDataSource;
import org.lockspring.jdbc.internal.Routing;

import org.springframework.aop.SpringProxy;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * The wrappers that do not choose a database or a schema: ours, Spring's, p6spy's, and
 * those of datasource-proxy, which datasource-micrometer uses. Any other may do so, and
 * so may a subclass. No method connects.
 */
public final class PoolWrappers {

	/** Spring Boot's starter for p6spy puts this around its chain of wrappers. */
	private static final String DECORATED = "com.github.gavlyukovskiy.boot.jdbc.decorator.DecoratedDataSource";

	private PoolWrappers() {
	}

	/** Return the first data source that is none of these wrappers. */
	public static DataSource beneath(DataSource dataSource) {
		return (target(dataSource) instanceof DataSource inner) ? beneath(inner) : dataSource;
	}

	private static @Nullable Object target(DataSource wrapper) {
		if (wrapper instanceof FencedBean bean) {
			return bean.fencedDataSource();
		}
		Class<?> type = wrapper.getClass();
		if (wrapper instanceof DelegatingDataSource delegating) {
			return (wrapper instanceof FencedDataSource || type.getName().equals(DECORATED) || isSprings(type))
					? delegating.getTargetDataSource() : null;
		}
		if (type.getName().equals(PrivateMember.P6SPY_TARGET.type())) {
			return PrivateMember.P6SPY_TARGET.get(wrapper).orElse(null);
		}
		if (type.getName().equals(PrivateMember.PROXY_DATA_SOURCE_TARGET.type())) {
			return PrivateMember.PROXY_DATA_SOURCE_TARGET.get(wrapper).orElse(null);
		}
		return Stream.of(type.getInterfaces())
			.anyMatch((each) -> each.getName().equals(PrivateMember.JDBC_PROXY_TARGET.type()))
					? PrivateMember.JDBC_PROXY_TARGET.get(wrapper).orElse(null) : null;
	}

	/** A proxy of such a class has its package, but may have any advice. */
	private static boolean isSprings(Class<?> type) {
		return type.getPackageName().equals(DelegatingDataSource.class.getPackageName())
				&& !SpringProxy.class.isAssignableFrom(type);
	}

	/** Return whether a data source is a router, or is seen to wrap one. */
	static boolean routes(DataSource dataSource) {
		DataSource outer = beneath(dataSource);
		return Routing.isRouter(outer) || wrapped(outer).filter(PoolWrappers::routes).isPresent();
	}

	/** Return the target of any other wrapper or proxy, if it shows one. */
	static Optional<DataSource> wrapped(DataSource outer) {
		Object inner = (outer instanceof DelegatingDataSource wrapper) ? wrapper.getTargetDataSource()
				: AopProxyUtils.getSingletonTarget(outer);
		return Optional.ofNullable((inner instanceof DataSource target) ? target : null);
	}

}
