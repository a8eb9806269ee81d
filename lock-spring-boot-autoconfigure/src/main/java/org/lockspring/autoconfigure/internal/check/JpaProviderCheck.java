package org.lockspring.autoconfigure.internal.check;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;

import jakarta.persistence.Cacheable;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.metamodel.EntityType;
import jakarta.persistence.metamodel.SingularAttribute;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Reports a JPA provider whose entities a lock cannot refresh, when a {@code CORRECTNESS}
 * lock can meet a stale one. An entity with a version cannot overwrite newer data. The
 * shared cache alone is a warning, because the lock may protect none of its entities.
 */
public final class JpaProviderCheck implements BeanPostProcessor, LeaseParticipant, AopInfrastructureBean {

	private final Reporter reporter;

	private final List<Unit> units = new CopyOnWriteArrayList<>();

	public JpaProviderCheck(Reporter reporter) {
		this.reporter = reporter;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof EntityManagerFactory factory) {
			// The native factory is the last resort: it may still start in the background
			Class<?> provider = ((bean instanceof EntityManagerFactoryInfo info)
					? Objects.requireNonNullElseGet(info.getPersistenceProvider(), info::getNativeEntityManagerFactory)
					: bean)
				.getClass();
			if (Stream.<Class<?>>iterate(provider, Objects::nonNull, Class::getSuperclass)
				.noneMatch((type) -> type.getName().startsWith("org.hibernate."))) {
				Supplier<List<Class<?>>> unversioned = SingletonSupplier.of(() -> unversioned(factory));
				this.units.add(new Unit(beanName, provider, factory, unversioned, SingletonSupplier
					.of(() -> unversioned.get().stream().filter((type) -> isCached(type, factory)).toList())));
			}
		}
		return bean;
	}

	private static List<Class<?>> unversioned(EntityManagerFactory factory) {
		return factory.getMetamodel()
			.getEntities()
			.stream()
			.filter((entity) -> entity.getSingularAttributes().stream().noneMatch(SingularAttribute::isVersion))
			.<Class<?>>map(EntityType::getJavaType)
			.sorted(Comparator.comparing(Class::getName))
			.toList();
	}

	/** Unless it is turned off, the shared cache counts as on, as in EclipseLink. */
	private static boolean isCached(Class<?> entity, EntityManagerFactory factory) {
		Map<String, Object> settings = factory.getProperties();
		Object mode = settings.get("jakarta.persistence.sharedCache.mode");
		if (mode == null && factory instanceof EntityManagerFactoryInfo info && info.getPersistenceUnitInfo() != null) {
			mode = info.getPersistenceUnitInfo().getSharedCacheMode();
		}
		Cacheable declared = AnnotationUtils.findAnnotation(entity, Cacheable.class);
		Object eclipseLink = settings.getOrDefault("eclipselink.cache.shared." + entity.getSimpleName(),
				settings.get("eclipselink.cache.shared.default"));
		return switch (String.valueOf(mode).toUpperCase(Locale.ROOT)) {
			case "NONE" -> false;
			case "ALL" -> true;
			case "ENABLE_SELECTIVE" -> declared != null && declared.value();
			default -> (declared != null) ? declared.value() : !"false".equalsIgnoreCase(String.valueOf(eclipseLink));
		};
	}

	@Override
	public void acquiring(LockRequest request) {
		if (request.mode() != LockMode.CORRECTNESS) {
			return;
		}
		for (Unit unit : this.units) {
			boolean open = TransactionSynchronizationManager.hasResource(unit.factory());
			List<Class<?>> stale = (open ? unit.unversioned() : unit.cached()).get();
			if (!stale.isEmpty()) {
				this.reporter.report(new Report(Risk.JPA_PROVIDER, open, unit.bean(),
						"it uses the JPA provider " + unit.provider().getName()
								+ ", whose entities a lock cannot refresh, so a locked method can overwrite newer data",
						"Add @Version to the entities, such as %s, or set jakarta.persistence.sharedCache.mode=NONE and "
							.formatted(stale.get(0).getSimpleName())
								+ "acquire the lock before the persistence context begins: outside of transactions, and with spring.jpa.open-in-view=false")
					.underLock(request.key()));
			}
		}
	}

	/**
	 * A persistence unit.
	 *
	 * @param cached those of the entities without a version that a shared cache keeps
	 */
	private record Unit(String bean, Class<?> provider, EntityManagerFactory factory,
			Supplier<List<Class<?>>> unversioned, Supplier<List<Class<?>>> cached) {

	}

}
