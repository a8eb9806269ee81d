package org.lockspring.autoconfigure;

import java.util.function.IntSupplier;

import io.micrometer.common.KeyValues;
import io.micrometer.core.instrument.MeterRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.observation.LockObservationContext;
import org.lockspring.observation.LockObservationConvention;
import org.lockspring.observation.LockObservations;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.export.simple.SimpleMetricsExportAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** Metrics of an ordinary application. */
class LockObservationAutoConfigurationTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
		.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, LockObservationAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
		.withBean(Orders.class);

	private final ApplicationContextRunner measured = this.application.withConfiguration(
			AutoConfigurations.of(MetricsAutoConfiguration.class, CompositeMeterRegistryAutoConfiguration.class,
					SimpleMetricsExportAutoConfiguration.class, ObservationAutoConfiguration.class));

	@Test
	void annotatedMethodIsMeasuredUnderItsDeclaredKey() {
		this.measured.run((context) -> {
			context.getBean(Orders.class).ship(7);
			context.getBean(Orders.class).ship(8);
			assertThat(context.getBean(MeterRegistry.class)
				.get("lock.hold")
				.tags("name", "order:{id}", "backend", "memory", "outcome", "released")
				.timer()
				.count()).isEqualTo(2);
		});
	}

	/** The properties of older versions for what Spring Boot 4.2 does by default. */
	@Tag("extended")
	@ParameterizedTest
	@ValueSource(strings = { "spring.application.name=defaults",
			"management.metrics.observations.ignored-meters=long_task_timer",
			"management.observations.long-task-timer.enabled=false" })
	void aHolderIsCountedOnceWhileItIsActive(String property) {
		this.measured.withPropertyValues(property).run((context) -> {
			MeterRegistry meters = context.getBean(MeterRegistry.class);
			IntSupplier active = () -> meters.get("lock.hold.active")
				.tag("backend", "memory")
				.longTaskTimer()
				.activeTasks();
			context.getBean(LockTemplate.class).execute("order", (lease) -> assertThat(active.getAsInt()).isOne());
			assertThat(active.getAsInt()).isZero();
		});
	}

	@Test
	void propertyOfSpringBootSwitchesItOff() {
		this.measured.withPropertyValues("management.observations.enable.lock=false").run((context) -> {
			context.getBean(Orders.class).ship(7);
			assertThat(context.getBean(MeterRegistry.class).getMeters())
				.noneMatch((meter) -> meter.getId().getName().startsWith("lock."));
		});
	}

	@Test
	void conventionIsABean() {
		this.measured.withBean(Convention.class).run((context) -> {
			context.getBean(Orders.class).ship(7);
			assertThat(context.getBean(MeterRegistry.class).get("lock.hold").tags("region", "eu").timer().count())
				.isOne();
		});
	}

	@Test
	void applicationStartsWithoutMicrometer() {
		this.application.run((context) -> assertThat(context).doesNotHaveBean(LockObservations.class));
		this.application.withClassLoader(new FilteredClassLoader("io.micrometer")).run((context) -> {
			assertThat(context).hasNotFailed().hasSingleBean(LockTemplate.class);
			assertThat(context.getBean(Orders.class).ship(7)).isEqualTo(7);
		});
	}

	public static class Orders {

		@DistributedLock("order:#{#id}")
		public int ship(int id) {
			return id;
		}

	}

	static class Convention implements LockObservationConvention {

		@Override
		public KeyValues getLowCardinalityKeyValues(LockObservationContext context) {
			return LockObservationConvention.super.getLowCardinalityKeyValues(context).and("region", "eu");
		}

	}

}
